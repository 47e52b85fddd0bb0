import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

export const MAIN = join(process.cwd(), 'dist', 'cli', 'main.js');
const PROGRAMS = { etcdctl: process.env['KEELSON_TEST_ETCDCTL'], kubectl: process.env['KEELSON_TEST_KUBECTL'] };
export const skip = Object.values(PROGRAMS).includes(undefined)
  ? 'etcdctl and kubectl are not there: npm run acceptance'
  : false;

/** A command of a page, with the output lines that the page shows. */
export interface Step {
  readonly command: string;
  readonly shown: readonly string[];
}

/** The steps of the blocks that begin with "```console" and a tag, in order. */
export function stepsOf(page: string, tag: string): readonly Step[] {
  const blocks = [...page.matchAll(new RegExp(`^\`{3}console ${tag}\\n(.*?)^\`{3}$`, 'gms'))].map(
    ([, block = '']) => block,
  );
  return blocks.flatMap((block) =>
    block
      .split(/^\$ /m)
      .filter((step) => step.trim() !== '')
      .map((step) => {
        const lines = step.trimEnd().split('\n');
        const end = lines.findIndex((line) => !line.endsWith('\\')) + 1;
        return { command: lines.slice(0, end).join('\n'), shown: lines.slice(end) };
      }),
  );
}

/** Lines are compared without the parts that vary between runs: numbers, ids and column padding. */
export const comparable = (line: string): string =>
  line
    .replace(/\b(?=[0-9a-f]*\d)[0-9a-f]{6,16}\b/g, '#')
    .replace(/\d+/g, '#')
    .replace(/\s+/g, ' ')
    .trim();

/** Creates `bin` in a folder, with `keelson`, `kubectl` and `etcdctl`, and returns its path. */
export async function linkPrograms(folder: string): Promise<string> {
  const programs = join(folder, 'bin');
  await mkdir(programs);
  await writeFile(join(programs, 'keelson'), `#!/bin/sh\nexec '${process.execPath}' '${MAIN}' "$@"\n`, { mode: 0o755 });
  for (const [name, path] of Object.entries(PROGRAMS)) await symlink(path ?? '', join(programs, name));
  return programs;
}
