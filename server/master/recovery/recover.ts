import { UsageError } from '../../../config/usage-error.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import { createFailure } from '../../membership/steps.ts';
import { lockedDirectory } from '../../process/locked-directory.ts';
import { withScratch } from '../../process/scratch.ts';
import { archiveGeneration, NO_TIMELINE } from '../generation/archived.ts';
import { runAudited } from '../state/audit/queue.ts';
import { hostOf } from '../state/derived-settings.ts';
import {
  hasStore,
  type MasterPaths,
  type MasterRecord,
  requireRecord,
  storeAccess,
  writeRecord,
} from '../state/directory.ts';
import { finishReplacing } from '../state/keys/authorities.ts';
import { masterLeaves } from '../state/keys/credentials.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import { using } from '../state/store-client.ts';
import { applyPlan, type StoppedMaster } from './begin.ts';
import { type Outcome, summarizePlan } from './describe.ts';
import { useArchive } from './gather.ts';
import { copyStore, withIsolatedMember } from './isolated-member.ts';
import type { GenerationPlan } from './plan.ts';
import { planForDirectory } from './prepare.ts';

const STATUS = { timeoutMs: 3_000 };

/**
 * Turns a stopped master into the only member of its cluster, keeping its data and credentials.
 * Errors: UsageError if it is running or has no data; ExitError if another master responds.
 */
export async function recoverMaster(
  paths: MasterPaths,
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<Outcome> {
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
    if (isDryRun) {
      const line = `would make ${record.name} the only master; the others could not return with their data`;
      return { summary: summarizePlan(await planOnCopy({ paths, record })), lines: [line] };
    }
    const action = { verb: 'post', path: 'masters/recover', details: { before: record.peers ?? '' } } as const;
    const plan = await runAudited(paths.root, action, () => recover({ paths, record }));
    // The master announces its generation again when it runs.
    await announce(plan).catch(() => undefined);
    const line = `${record.name} is now the only master. Start it as usual, then join the others with empty directories.`;
    return { summary: summarizePlan(plan), lines: [line] };
  } finally {
    await lock.release();
  }
}

const planOnCopy = ({ paths, record }: StoppedMaster): Promise<GenerationPlan> =>
  withScratch(async (scratch) =>
    withIsolatedMember({ paths: await copyStore(paths, scratch), record, forceNewCluster: true }, async (member) =>
      planForDirectory(await member.view(), { kind: 'recovery', pki: paths.pki, record, scratch }),
    ),
  );

async function recover(master: StoppedMaster): Promise<GenerationPlan> {
  const { paths } = master;
  const { lineage: before, others, name, peerUrl } = master.record;
  // After an interruption, the next start finishes the recovery.
  const pending = { formerUrls: [...(before?.pending?.formerUrls ?? []), ...others] };
  const record = await writeRecord(paths, { ...master.record, lineage: { ...before, pending } });
  return withIsolatedMember({ paths, record, forceNewCluster: true }, async (member) => {
    const options = { pki: paths.pki, scratch: paths.root, record };
    const plan = await planForDirectory(await member.view(), { ...options, kind: 'recovery' });
    const lineage = await applyPlan(plan, { paths, record, member });
    await writeRecord(paths, { ...record, lineage, others: [], peers: `${name}=${peerUrl}` });
    return plan;
  });
}

/** If another survivor is recovered too, the later generation then replaces the earlier. Errors: ArchiveError. */
async function announce({ settings, evidence, generation, source }: GenerationPlan): Promise<void> {
  if (!evidence.histories.some(({ timeline }) => timeline !== undefined)) return;
  const sealKey = source.keys.authorities['seal.key'];
  await useArchive(settings.values, ({ store }) =>
    archiveGeneration({ store, sealKey }, { generation, timeline: NO_TIMELINE }),
  );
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
