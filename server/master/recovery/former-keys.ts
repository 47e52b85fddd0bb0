import { basename, join } from 'node:path';
import { movePaths } from '../../../member/start/own-files.ts';
import type { MasterMachine } from '../state/directory.ts';
import { KEY_FILES } from '../state/keys/authorities.ts';
import { masterLeaves } from '../state/keys/credentials.ts';
import { REVOKED_FILE } from '../state/revocations.ts';
import { COPY_FILE } from '../state/settings/copy.ts';

/**
 * Clears `pki/` for a repeated restore, which writes a master's files and those in `more`. It deletes nothing, because
 * the operator may have put the only copy of the keys there. Errors: DiskError.
 */
export async function setKeysAside(machine: MasterMachine, more: readonly string[] = []): Promise<void> {
  const { disk, pki } = machine;
  const leaves = masterLeaves(machine, { apiHosts: [], storeHosts: [] }).map(({ path }) => basename(path));
  const pairs = leaves.flatMap((name) => [`${name}.crt`, `${name}.key`]);
  const found: string[] = [];
  for (const name of new Set([...KEY_FILES, COPY_FILE, REVOKED_FILE, ...pairs, ...more]))
    if (await disk.exists(join(pki, name))) found.push(name);
  if (found.length === 0) return;
  const aside = `${pki}.replaced-${Math.floor(machine.clock.wallMs())}`;
  await movePaths(disk, found, { from: pki, to: aside });
  await disk.syncDirectory(machine.root);
  machine.printProgress(`The earlier keys are in ${aside}. Delete it when you no longer need it.`);
}
