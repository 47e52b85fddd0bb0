import { requireConsent } from '../../../config/consent.ts';
import type { PlanChoices } from '../../../config/recovery-flags.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import { consentOn } from '../../host/consent.ts';
import type { Host } from '../../host/host.ts';
import { hostOf } from '../../host/url.ts';
import { archiveGeneration, NO_TIMELINE } from '../generation/archived.ts';
import { runAudited } from '../state/audit/queue.ts';
import { hasStore, type MasterMachine, requireRecord, whileStopped, writeRecord } from '../state/directory.ts';
import { finishReplacing } from '../state/keys/authorities.ts';
import { masterLeaves } from '../state/keys/credentials.ts';
import { ensureLeaves } from '../state/keys/leaves.ts';
import { findCutOff, findResponding } from './alone.ts';
import { applyPlan } from './begin.ts';
import { type Outcome, summarizePlan } from './describe.ts';
import { useArchive } from './gather.ts';
import { copyStore, type StoppedMaster, withIsolatedMember } from './isolated-member.ts';
import { findDroppedWrites } from './losses.ts';
import type { GenerationPlan } from './plan.ts';
import { planForDirectory } from './prepare.ts';

/** The options of a recovery and of a resume. */
export interface RecoverOptions {
  readonly isDryRun: boolean;
  readonly allowsDataLoss: boolean;
  readonly choices?: PlanChoices;
}

/**
 * Turns a stopped master into the only member of its cluster, keeping its data and credentials.
 * Errors: UsageError if it is running or has no data; ExitError if another master responds, or the operator does not
 * accept a loss.
 */
export async function recoverMaster(machine: MasterMachine, options: RecoverOptions): Promise<Outcome> {
  const { isDryRun } = options;
  const record = requireRecord(machine);
  if (record.state === 'joining' || !hasStore(machine))
    throw new UsageError(
      `--data-dir: ${machine.root} has no data to recover: this master never voted, or its store is missing`,
    );
  if (record.lineage?.successors !== undefined)
    throw createFailure(
      'a restore or recovery has replaced this cluster already. To continue here nevertheless, run keelson cluster resume first. Nothing was done',
      { action: 'resume' },
    );
  return whileStopped(machine, async () => {
    // A master that was down for long may have expired certificates, with which no other master would respond.
    const storeHosts = [record.address, hostOf(record.clientUrl), hostOf(record.peerUrl)];
    if (!isDryRun) {
      await finishReplacing(machine);
      await ensureLeaves(masterLeaves(machine, { apiHosts: [], storeHosts }), machine);
    }
    if (isDryRun) {
      const line = `would make ${record.name} the only master; the others could not return with their data`;
      return { summary: summarizePlan(await planOnCopy({ machine, record }, options)), lines: [line] };
    }
    const isForced = await checkRecovery({ machine, record }, options);
    const action = { verb: 'post', path: 'masters/recover', details: { before: record.peers ?? '' } } as const;
    const plan = await runAudited(machine, action, () =>
      recover({ machine, record }, { ...options.choices, isForced }),
    );
    // The master announces its generation again when it runs.
    await announce(plan, machine).catch(() => undefined);
    const line = `${record.name} is now the only master. Start it as usual, then join the others with empty directories.`;
    return { summary: summarizePlan(plan), lines: [line] };
  });
}

/** Asks for consent to the losses, and reports whether the cluster was seen running. Errors: ExitError. */
async function checkRecovery(
  master: StoppedMaster,
  { allowsDataLoss, scratch = master.machine.root }: { readonly allowsDataLoss: boolean; readonly scratch?: string },
): Promise<boolean> {
  const { machine, record } = master;
  const responding = await findResponding(master);
  if (responding !== undefined)
    throw createFailure(
      `${responding}. If a majority is left, start this master and use keelson cluster remove; otherwise stop all masters first. Nothing was done`,
    );
  let isRunning = false;
  const findRivals = async (cluster: string): Promise<readonly string[]> =>
    (await findCutOff(master, cluster)).match({
      yes: (finding) => {
        isRunning = true;
        return [
          `${finding}, and would become a second cluster. Repair the network or the clock, and start this master`,
        ];
      },
      no: () => [],
      unknown: (reason) => [
        `cannot check that the other masters have stopped: ${reason}. If they are only cut off, ${record.name} becomes a second cluster`,
      ],
    });
  // A store that cannot be opened is an error, not a loss.
  await withIsolatedMember(master, (member) =>
    requireConsent(consentOn(machine, 'allow-data-loss', allowsDataLoss), async () => {
      const rivals = record.others.length === 0 ? [] : await findRivals(await member.cluster());
      const options = { host: machine, pki: machine.pki, scratch, record, skipsForecast: true };
      const plan = await planForDirectory(await member.view(), { ...options, kind: 'recovery' });
      return [...rivals, ...findDroppedWrites(plan)];
    }),
  );
  return isRunning;
}

const planOnCopy = ({ machine, record }: StoppedMaster, options: RecoverOptions): Promise<GenerationPlan> =>
  machine.withScratch(async (scratch) => {
    const copy = { machine: await copyStore(machine, scratch), record };
    await checkRecovery(copy, { allowsDataLoss: true, scratch });
    return withIsolatedMember({ ...copy, forceNewCluster: true }, async (member) =>
      planForDirectory(await member.view(), {
        host: machine,
        kind: 'recovery',
        pki: machine.pki,
        record,
        scratch,
        choices: options.choices,
      }),
    );
  });

async function recover(
  master: StoppedMaster,
  choices: PlanChoices & { readonly isForced: boolean },
): Promise<GenerationPlan> {
  const { machine } = master;
  const { lineage: before, others, name, peerUrl } = master.record;
  // After an interruption, the next start finishes the recovery.
  const pending = { formerUrls: [...(before?.pending?.formerUrls ?? []), ...others], ...choices };
  const record = await writeRecord(machine, { ...master.record, lineage: { ...before, pending } }, master.record);
  return withIsolatedMember({ machine, record, forceNewCluster: true }, async (member) => {
    const options = { host: machine, pki: machine.pki, scratch: machine.root, record, choices };
    const plan = await planForDirectory(await member.view(), { ...options, kind: 'recovery' });
    const lineage = await applyPlan(plan, { machine, record, member });
    await writeRecord(machine, { ...record, lineage, others: [], peers: `${name}=${peerUrl}` }, record);
    return plan;
  });
}

/**
 * Writes the new generation to the archive, if that has a timeline. If another survivor is recovered too, the later
 * generation then replaces the earlier. Errors: ArchiveError.
 */
async function announce({ settings, evidence, generation, source }: GenerationPlan, host: Host): Promise<void> {
  if (!evidence.histories.some(({ timeline }) => timeline !== undefined)) return;
  const sealKey = source.keys.authorities['seal.key'];
  await useArchive(
    settings.values,
    ({ store }) => archiveGeneration({ store, sealKey }, { generation, timeline: NO_TIMELINE }),
    { host },
  );
}
