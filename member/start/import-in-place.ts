import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { StoreError } from '../../base/store-error.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { auditBoltFile, BoltReader } from '../../storage/etcd-file/bolt-reader.ts';
import { EtcdFileError } from '../../storage/etcd-file/etcd-file-error.ts';
import { type Imported, importRows } from '../../storage/etcd-file/import.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { loadingMeter } from '../progress.ts';
import { appliedIndexOf, databaseOf, ETCD_FOLDER, inspectEtcdDirectory } from './import-etcd-directory.ts';
import { loadEtcdRows, restoreRows } from './restore-etcd-file.ts';
import { restoreMachine } from './restore-machine.ts';

const UNCHANGED = { bumpRevision: 0, dropAuth: false };
/** The file with etcd's applied index at the import. Its leading dot keeps it from counting as a member's data. */
const IMPORTED_INDEX = '.etcd-imported';

/**
 * Founds a member beside the data of a stopped etcd, which stays unchanged. Returns undefined if other members of etcd
 * may have later writes. Errors: as for `importEtcdDirectory`.
 */
export async function importInPlace(config: MemberConfig, io: MemberIo): Promise<Imported | undefined> {
  const { applied, laterEntries, members, confirm } = await inspectEtcdDirectory(io.disk, config);
  const founders = config.initialCluster.length;
  // A restore writes one entry for each member, and the first leader adds another.
  const isJustRestored = applied === founders && laterEntries === 0;
  if (!isJustRestored && !(founders === 1 && members === 1)) return undefined;
  const file = await io.disk.open(databaseOf(config.dataDir), 'read');
  try {
    const sizeBytes = await file.size();
    // The rows are read for the digest, the import and the index.
    const onBytes = loadingMeter(io, 3 * sizeBytes);
    await auditBoltFile(file, sizeBytes);
    const reader = await BoltReader.open(file, sizeBytes, { audit: false });
    return await restoreRows(config, io, {
      token: `${config.initialClusterToken}/${await digestOfRows(reader, onBytes)}`,
      neededBytes: sizeBytes,
      into: 'etcd',
      load: async (backend) => {
        const imported = await loadEtcdRows(reader, backend, { ...UNCHANGED, onBytes });
        // A member that cannot start must not take the place of the original.
        const plan = planMemory(io.memoryLimitBytes);
        await restoreMachine(backend, { valueCacheBytes: 0 }, { plan, onBytes });
        return imported;
      },
      confirm: async () => {
        await confirm();
        await io.disk.writeFileAtomically(join(config.dataDir, IMPORTED_INDEX), Buffer.from(`${applied}\n`));
      },
    });
  } finally {
    await file.close();
  }
}

/**
 * Rejects a directory on which etcd has run since its import, because the member lacks what etcd wrote then.
 * Errors: INTERNAL with a message for the operator; DiskError.
 */
export async function assertEtcdUnchanged({ dataDir }: MemberConfig, { disk }: MemberIo): Promise<void> {
  const record = join(dataDir, IMPORTED_INDEX);
  const database = databaseOf(dataDir);
  if (!(await disk.exists(record)) || !(await disk.exists(database))) return;
  const imported = Number(Buffer.from(await disk.readFile(record)).toString());
  const file = await disk.open(database, 'read');
  try {
    if ((await appliedIndexOf(await BoltReader.open(file, await file.size(), { audit: false }))) === imported) return;
  } catch (error) {
    // The member does not need the original, so damage to it is no reason to stop.
    if (error instanceof EtcdFileError) return;
    throw error;
  } finally {
    await file.close();
  }
  throw new StoreError(
    'INTERNAL',
    `etcd has run on ${dataDir} since Keelson imported it, so each may have writes that the other lacks. Nothing was changed. To continue with Keelson's data, move ${join(dataDir, ETCD_FOLDER)} out of the directory. To import etcd's data again, move everything else out`,
  );
}

/**
 * Returns a digest of the rows in etcd's database. It ignores the pages, which may differ between members although one
 * snapshot was restored into all.
 */
async function digestOfRows(reader: BoltReader, onBytes: (bytes: number) => void): Promise<string> {
  const hash = createHash('sha256');
  for await (const rows of importRows(reader, UNCHANGED))
    for (const row of rows) {
      const value = row.op === 'put' ? row.value : '';
      hash.update(`${row.op} ${row.space} ${row.key.length} ${value.length} `).update(row.key).update(value);
      onBytes(value.length);
    }
  return hash.digest('hex');
}
