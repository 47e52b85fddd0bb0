import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { FlagReader, type Given } from '../../config/flag.ts';
import { MASTER_FLAGS, masterDirectory } from '../../config/master-flags.ts';
import type { MemberSettings } from '../../config/member/sources.ts';

/** Reports whether `keelson server` runs as a master: by its flags, or because its directory is that of one. */
export function isMaster(given: Given, { settings }: MemberSettings): boolean {
  const flags = new FlagReader(MASTER_FLAGS, given);
  if (MASTER_FLAGS.some(({ name, value }) => (value === undefined ? flags.bool(name) : flags.has(name)))) return true;
  const dataDir = settings.get('data-dir') ?? '';
  return dataDir !== '' && existsSync(join(dataDir, 'master.json'));
}

/** Runs `keelson server` as a master, and returns the exit code. */
export async function serveAsMaster(
  given: Given,
  { sources, apiServer }: { readonly sources: MemberSettings; readonly apiServer: Given },
): Promise<number> {
  const [{ runMaster }, { pathsOf }] = await Promise.all([
    import('../../master/run.ts'),
    import('../../master/directory.ts'),
  ]);
  const paths = pathsOf(masterDirectory(sources.settings));
  const command = { master: given, member: sources.settings, apiServer, paths, environment: process.env };
  return runMaster(command, sources.notices);
}
