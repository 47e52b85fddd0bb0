import { existsSync, readdirSync } from 'node:fs';
import { mkdtemp, readFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Files } from '../../backup/files.ts';
import { messageOf } from '../../base/error-message.ts';
import { shell } from '../../base/shell-word.ts';
import { programName } from '../../config/program-name.ts';
import { createFailure } from '../../config/usage-error.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { isArchived, withoutDamage, writeCertificates } from '../../server/archiver/certificates.ts';
import { using } from '../../server/host/wait.ts';
import { readState } from '../../server/master/state/cluster.ts';
import type { MasterPaths } from '../../server/master/state/directory.ts';
import type { SnapshotOrigin } from '../flags/snapshot-source.ts';
import { giveToCaller } from '../sudo/files.ts';
import { readAsOwner } from '../sudo/owner.ts';

/**
 * Saves a master's keys beside its snapshot, which cannot restore the cluster without them, and returns the lines that
 * report that. If the keys are out of reach, it warns. Errors: DiskError.
 */
export async function saveKeys(file: string, { connection, master }: SnapshotOrigin): Promise<readonly string[]> {
  const warn = (reason: string): readonly string[] => {
    process.stderr.write(`keelson: warning: a restore also needs a copy of a master's pki/, which ${reason}\n`);
    return [];
  };
  if (master === undefined) {
    // Only masters have the record, and their credentials may read it.
    const state = await using(connectKvClient(connection), (kv) =>
      readState(kv, { serializable: true }).catch(() => undefined),
    );
    return state?.record === undefined ? [] : warn('this command saves with --data-dir');
  }
  let keys: Files;
  try {
    keys = readAsOwner(master.root, () => readKeyFiles(master));
  } catch (error) {
    // The snapshot of a damaged master is still worth having.
    return warn(`was not saved: ${messageOf(error)}`);
  }
  const directory = await placeKeys(file, keys);
  if (process.getuid?.() === 0) giveToCaller(directory);
  return [
    `Keys saved at ${directory}; they give full control of the cluster. To restore both:`,
    `  ${programName(process.env)} ${shell`snapshot restore ${file} --pki ${directory}`}`,
  ];
}

function readKeyFiles(master: MasterPaths): Files {
  const names = readdirSync(master.pki).filter((name) => isArchived(`master/${name}`));
  const read = new Map(names.map((name) => [`master/${name}`, master.files.read(join(master.pki, name))]));
  const keys = withoutDamage(read, master);
  if (keys.size === 0) throw createFailure(`the files in ${master.pki} are not confirmed`);
  return keys;
}

/**
 * Writes the keys to FILE.pki, or to the next free name, and returns that. It never writes into an existing directory:
 * an earlier snapshot may need its keys, or another user may own it.
 */
async function placeKeys(file: string, keys: Files): Promise<string> {
  for (let number = 1; ; number++) {
    const directory = `${file}.pki${number === 1 ? '' : `-${number}`}`;
    if (!existsSync(directory)) {
      const part = await mkdtemp(`${resolve(directory)}.part-`);
      try {
        await writeCertificates(keys, part);
        await nodeDisk.rename(part, resolve(directory));
        await nodeDisk.syncDirectory(dirname(part));
      } finally {
        await nodeDisk.removeTree(part);
      }
      return directory;
    }
    const isEqual = ([name, content]: readonly [string, Uint8Array]): Promise<boolean> =>
      readFile(join(directory, basename(name))).then(
        (found) => found.equals(content),
        () => false,
      );
    if ((await Promise.all([...keys].map(isEqual))).every(Boolean)) return directory;
  }
}
