import { StoreError } from '../../../base/store-error.ts';
import { storePrefix } from '../../../config/apiserver/store-options.ts';
import { requireConsent } from '../../../config/consent.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { markRemoved, unmarkRemoved } from '../../../member/start/removed.ts';
import { consentOn } from '../../host/consent.ts';
import { CALL } from '../../host/limits.ts';
import { storeRetries, waitFor } from '../../host/wait.ts';
import { explainErrors } from '../../process/explain.ts';
import { isOnEtcd } from '../state/adoption.ts';
import { runAudited } from '../state/audit/queue.ts';
import { hasStore, type MasterMachine, type MasterRecord, whileStopped, writeRecord } from '../state/directory.ts';
import { describeGeneration, FIRST, hasBegun } from '../state/generation/generation.ts';
import { readGeneration } from '../state/generation/records.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { type Master, updateRecord } from '../state/master.ts';
import { commit, type Records } from '../state/store.ts';
import { placeTrust } from './begin.ts';
import { commitPlan, type WritableStore } from './commit.ts';
import { describePlan, type Outcome, summarizePlan } from './describe.ts';
import { copyStore, withIsolatedMember } from './isolated-member.ts';
import { RECOVERY_LIMITS } from './limits.ts';
import { findDroppedWrites } from './losses.ts';
import { pauseWrites } from './pause.ts';
import { type GenerationPlan, storedGeneration } from './plan.ts';
import { readerOf, readRecords, viewOf } from './point.ts';
import { type Planner, planForDirectory } from './prepare.ts';
import type { RecoverOptions } from './recover.ts';
import { areAheadOf } from './trust.ts';

/**
 * Makes a stopped master succeed the generations that have replaced it. The store needs a quorum, so `completeResume`
 * does the rest. Errors: UsageError; ExitError.
 */
export function resumeMaster(machine: MasterMachine, options: RecoverOptions): Promise<Outcome> {
  const { isDryRun, allowsDataLoss, choices } = options;
  return whileStopped(machine, async (record) => {
    if (!hasStore(machine))
      throw new UsageError(`--data-dir: ${machine.store} is missing, so there is nothing to resume`);
    const { plan, wasMarked } = await machine.withScratch(async (scratch) =>
      planResume(isDryRun ? await copyStore(machine, scratch) : machine, { record, scratch, choices }),
    );
    const replaced = [...new Set(plan.successors.map(describeGeneration))].join(' and ');
    // A master that has followed its resumed peers may still lack their keys.
    const isLate = plan.keys !== plan.source.keys && record.lineage?.generation?.firstRevision !== undefined;
    if (replaced === '' && record.lineage?.resumed === undefined && !isLate) {
      if (wasMarked) return { lines: describeUnmarking(record.name, { isDryRun }) };
      throw new UsageError(`--data-dir: ${describeRefusal(record.name, plan)}`);
    }
    const summary = summarizePlan(plan);
    const what = replaced || 'the later generation';
    if (isDryRun) return { summary, lines: [`would let ${record.name} serve again, in the place of ${what}`] };
    const findLosses = (): readonly string[] =>
      replaced === '' ? [] : [`the writes of ${replaced} are not carried over`, ...findDroppedWrites(plan)];
    await requireConsent(consentOn(machine, 'allow-data-loss', allowsDataLoss), findLosses).catch(
      async (error: unknown) => {
        if (wasMarked) await markRemoved(machine.disk, machine.store);
        throw error;
      },
    );
    await runAudited(machine, { verb: 'post', path: 'masters/resume', details: { before: replaced } }, async () => {
      const { firstRevision: revision, ...generation } = plan.generation;
      await placeTrust(plan, machine);
      const resumed = isOnEtcd(record.adoption) ? undefined : { revision, ...choices };
      await writeRecord(machine, { ...record, lineage: { generation, resumed } }, record);
    });
    const lines = [
      `${record.name} serves again when you start it. It now replaces ${what}.`,
      'Stop the masters of that generation first: balancers stay with them while they run.',
    ];
    return { summary, lines };
  });
}

const describeUnmarking = (name: string, { isDryRun }: { readonly isDryRun: boolean }): readonly string[] => [
  isDryRun
    ? `would let ${name} serve again`
    : `${name} serves again when you start it, unless its cluster has really removed it.`,
  'No later generation is known, so none begins. Keep the recovered master off: its writes and revocations are not carried over.',
];

function describeRefusal(name: string, { evidence }: GenerationPlan): string {
  const cause = `no later generation has stopped ${name}`;
  return evidence.unchecked.length === 0
    ? `${cause}, so there is nothing to resume`
    : `${cause}, and the archive, which may know of one, cannot be read. Repeat this command when it can. If you start ${name} before that, it accepts the credentials that a later generation has revoked`;
}

async function planResume(
  machine: MasterMachine,
  options: Pick<Planner, 'choices'> & { readonly record: MasterRecord; readonly scratch: string },
): Promise<{ readonly plan: GenerationPlan; readonly wasMarked: boolean }> {
  // The survivor of a recovery reports the old members as removed. Their own logs still decide.
  const wasMarked = await unmarkRemoved(machine.disk, machine.store);
  const plan = await withIsolatedMember({ machine, record: options.record }, async (member) =>
    planForDirectory(await member.view(), { ...options, host: machine, kind: 'resume', pki: machine.pki }),
  );
  return { plan, wasMarked };
}

/** Waits for a quorum, and begins the generation of a resumed master unless a peer has. Errors: ExitError. */
export async function completeResume(master: Master, store: WritableStore): Promise<void> {
  const { machine, record, logger } = master;
  const { resumed, generation: own = FIRST } = record.lineage ?? {};
  if (resumed === undefined) return;
  // A repeated command may have found keys that the first one missed.
  const isDone = (records: Records): boolean =>
    hasBegun(storedGeneration(records), own) && !areAheadOf(records, readAuthorities(machine));
  const begin = async (): Promise<void> => {
    await store.kv.memberList({ linearizable: true }, CALL);
    if (isDone(await readRecords(readerOf(store.kv)))) return;
    const view = { ...(await viewOf(store.kv)), belongsTo: ({ id }: { id: string }) => id === own.parentTimeline };
    const options = { host: machine, pki: machine.pki, scratch: machine.root, record, isConnected: true };
    const plan = await planForDirectory(view, { ...options, kind: 'resume', choices: resumed });
    if (isDone(plan.point.records)) return;
    await placeTrust(plan, machine);
    if (!(await commitPlan(store, plan))) throw new StoreError('UNKNOWN', 'the store keeps changing');
    for (const line of describePlan(summarizePlan(plan))) machine.print(line);
  };
  const attempt = async (): Promise<void> => {
    await begin();
    // A peer without the flag may have begun the generation.
    if (resumed.pausesControllers) await commit(store.kv, pauseWrites(storePrefix(master.settings.get('etcd-prefix'))));
  };
  logger.info(
    {},
    'resuming; waiting for a majority of the masters. If they reject each other, stop them and repeat keelson cluster resume',
  );
  await explainErrors(
    waitFor(
      { ...storeRetries(machine.clock, (code) => code !== 'STOPPED'), timeoutMs: RECOVERY_LIMITS.quorumMs },
      attempt,
    ),
    'cannot resume; run keelson cluster resume on the other masters and start them, or keelson cluster recover here',
  );
  await updateRecord(master, { lineage: { generation: (await readGeneration(store.kv)).generation } });
}
