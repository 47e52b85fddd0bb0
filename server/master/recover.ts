import { connectKvClient } from '../../client/etcd/grpc-client.ts';
import { UsageError } from '../../config/usage-error.ts';
import { lockedDirectory } from '../process/locked-directory.ts';
import { runAudited } from './audit/queue.ts';
import { hostOf } from './derived-settings.ts';
import { hasStore, type MasterPaths, type MasterRecord, requireRecord, storeAccess } from './directory.ts';
import { finishReplacing } from './keys/authorities.ts';
import { masterLeaves } from './keys/credentials.ts';
import { ensureLeaves } from './keys/leaves.ts';
import { createFailure } from './membership/steps.ts';
import { using } from './store-client.ts';
import { startUnreachable, updateRecord } from './voter.ts';

const STATUS = { timeoutMs: 3_000 };

/**
 * Turns a stopped master into the only member of its cluster, keeping its data and credentials.
 * Errors: UsageError if it is running or has no data; ExitError if another master responds.
 */
export async function recoverMaster(
  paths: MasterPaths,
  { isDryRun, say }: { readonly isDryRun: boolean; readonly say: (line: string) => void },
): Promise<void> {
  const record = requireRecord(paths);
  if (record.state === 'joining' || !hasStore(paths))
    throw new UsageError(
      `--data-dir: ${paths.root} has no data to recover: this master never voted, or its store is missing`,
    );
  if (record.lineage?.successors !== undefined)
    throw createFailure(
      'a restore or recovery has replaced this cluster already. To continue here nevertheless, run keelson cluster resume first. Nothing was done',
    );
  const lock = await lockedDirectory(paths.root, 'stop this master first');
  try {
    // A master that was down for long may have expired certificates, with which no other master would respond.
    const storeHosts = [record.address, hostOf(record.clientUrl), hostOf(record.peerUrl)];
    if (!isDryRun) {
      await finishReplacing(paths);
      await ensureLeaves(masterLeaves(paths, { apiHosts: [], storeHosts }));
    }
    await assertAlone(paths, record);
    if (isDryRun) return say(`would make ${record.name} the only master; the others could not return with their data`);
    const master = { paths, record };
    // The next start begins a generation, once it has seen that the others are gone.
    const formerUrls = [...(record.lineage?.pending?.formerUrls ?? []), ...record.others];
    await updateRecord(master, { lineage: { ...record.lineage, pending: { formerUrls } } });
    await runAudited(
      paths.root,
      { verb: 'post', path: 'masters/recover', details: { before: record.peers ?? '' } },
      async () => {
        const member = await startUnreachable(master, { 'force-new-cluster': true });
        await member.close();
      },
    );
    await updateRecord(master, { others: [], peers: `${record.name}=${record.peerUrl}` });
    say(`${record.name} is now the only master. Start it as usual, then join the others with empty directories.`);
  } finally {
    await lock.release();
  }
}

/** Two masters that both continue would diverge. */
async function assertAlone(paths: MasterPaths, record: MasterRecord): Promise<void> {
  const access = storeAccess(paths, record);
  const responds = (url: string): Promise<boolean> =>
    using(connectKvClient({ ...access, endpoints: [url] }), (other) => other.status(STATUS)).then(
      () => true,
      () => false,
    );
  const responses = await Promise.all(record.others.map(responds));
  const running = record.others.filter((_, i) => responses[i]);
  if (running.length > 0)
    throw createFailure(
      `the master at ${running.join(' and ')} is running. If a majority is left, start this master and use keelson cluster remove; otherwise stop all masters first. Nothing was done`,
    );
}
