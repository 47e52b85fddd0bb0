import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { output, run } from '../kit/process.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** Builds a commit of this repository with its own packages in a new folder, and returns the path of its program. */
export async function buildCommit(commit: string, folder: string): Promise<string> {
  const archive = join(folder, 'sources.tar');
  await mkdir(folder);
  await output(run('git', ['archive', `--output=${archive}`, commit, '.', ':!test', ':!docs'], { cwd: ROOT }));
  await output(run('tar', ['-xf', archive], { cwd: folder }));
  const env = { npm_config_prefer_offline: 'true' };
  await output(run(process.execPath, ['tools/ensure.mjs'], { cwd: folder, env, timeoutMs: 600_000 }));
  return join(folder, 'dist', 'cli', 'main.js');
}
