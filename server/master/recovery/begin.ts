/** Applies a plan to a master's locked directory and its store. */

import { join } from 'node:path';
import { shell } from '../../../base/shell-word.ts';
import { requireConsent } from '../../../config/consent.ts';
import { choicesOf, PLAN_FLAG_NAMES } from '../../../config/recovery-flags.ts';
import type { Settings } from '../../../config/settings.ts';
import { createFailure, EXIT, ExitError, UsageError } from '../../../config/usage-error.ts';
import { consentOn } from '../../host/consent.ts';
import { CALL } from '../../host/limits.ts';
import { writeCopy } from '../settings/local.ts';
import { isOnEtcd } from '../state/adoption.ts';
import { createDamageError, writeChecked } from '../state/checked-files.ts';
import { hasStore, type MasterMachine } from '../state/directory.ts';
import type { KnownGenerations } from '../state/generation/generation.ts';
import { digestOf, REPLACE_PKI, replaceAuthorities } from '../state/keys/authorities.ts';
import { REVOCATIONS, REVOKED_FILE } from '../state/revocations.ts';
import { findCutOff, findResponding } from './alone.ts';
import { commitPlan, nextSettings } from './commit.ts';
import { describePlan, summarizePlan } from './describe.ts';
import { type IsolatedMember, type StoppedMaster, withIsolatedMember } from './isolated-member.ts';
import { findRestoreRisks, rejectStart } from './losses.ts';
import { findObstacle } from './obstacle.ts';
import type { GenerationPlan } from './plan.ts';
import { planForDirectory } from './prepare.ts';

/**
 * Begins the generation of a restored directory, or of an interrupted recovery, and returns the known generations.
 * Errors: UsageError if the master would not start, before anything is changed; ExitError; StoreError; DiskError.
 */
export async function beginAtStart(
  master: StoppedMaster,
  { given, print }: { readonly given: Settings; readonly print: (line: string) => void },
): Promise<KnownGenerations | undefined> {
  const { machine, record } = master;
  const { state, kubeadm, lineage } = record;
  const isRestored = state === 'founding' && kubeadm === undefined && lineage?.generation === undefined;
  if (state === 'joining' || !hasStore(machine) || (!isRestored && lineage?.pending === undefined)) {
    for (const name of PLAN_FLAG_NAMES.filter((each) => given.get(each)))
      machine.warn(`--${name} is ignored, because this is not the first start after a restore`);
    return lineage;
  }
  return withIsolatedMember(master, async (member) => {
    const { members } = await member.kv.memberList({ linearizable: false }, CALL);
    // A recovery that was interrupted before it removed the others has not happened.
    if (members.length > 1) return { ...lineage, pending: undefined };
    if (!isRestored) await assertStillAlone(master, member);
    const store = await member.view();
    const options = {
      host: machine,
      pki: machine.pki,
      scratch: machine.root,
      record,
      given: isRestored ? given : undefined,
      choices: choicesOf(given, lineage?.pending),
    };
    const plan = await planForDirectory(store, { ...options, kind: isRestored ? 'restore' : 'recovery' });
    const obstacle = isRestored ? await findObstacle(plan, store, options) : undefined;
    if (obstacle !== undefined) throw new UsageError(obstacle.message, { cause: obstacle });
    // The other commands that restore have asked already.
    if (isRestored && given.has('restore'))
      await requireConsent(consentOn(machine, 'allow-data-loss', given.get('allow-data-loss')), () =>
        findRestoreRisks(plan),
      ).catch(rejectStart);
    for (const line of describePlan(summarizePlan(plan))) print(line);
    return applyPlan(plan, { ...master, member });
  });
}

/** Fails if the cluster of an interrupted recovery runs. A check that fails does not, because the recovery has begun. */
async function assertStillAlone(master: StoppedMaster, member: IsolatedMember): Promise<void> {
  const { machine, record } = master;
  const responding = await findResponding(master);
  if (responding !== undefined) throw createInterruptedError(responding, master);
  if (record.others.length === 0 || record.lineage?.pending?.isForced) return;
  (await findCutOff(master, await member.cluster())).match({
    yes: (finding) => {
      throw createInterruptedError(finding, master);
    },
    no: () => undefined,
    unknown: (reason) => machine.warn(`cannot check again that the other masters have stopped: ${reason}`),
  });
}

/**
 * Returns the error for a start that cannot finish an interrupted recovery. The store has removed the other members
 * already, so it cannot return to their cluster.
 */
const createInterruptedError = (finding: string, { machine, record }: StoppedMaster): ExitError =>
  new ExitError(
    EXIT.removed,
    `a recovery of this master was interrupted, and this start does not finish it, because ${finding}. To return to that cluster, run ${shell`keelson cluster remove ${record.name}`} there, move the contents of ${machine.root} away and join again. To finish the recovery instead, stop all other masters and start this one again`,
    { action: 'rejoin' },
  );

/** Applies a plan to the only member of a cluster, and returns the generations that the caller must record. */
export async function applyPlan(
  plan: GenerationPlan,
  { machine, record, member }: StoppedMaster & { readonly member: IsolatedMember },
): Promise<KnownGenerations> {
  // Until an adoption is finished, the data and its revisions are etcd's.
  if (isOnEtcd(record.adoption)) return { generation: { ...plan.generation, firstRevision: undefined } };
  await placeTrust(plan, machine);
  if (!(await commitPlan(member, plan))) throw createFailure('the store has changed meanwhile; try again');
  const settings = nextSettings(plan);
  if (settings !== undefined) await writeCopy(machine, settings);
  return { generation: plan.generation };
}

/**
 * Writes the plan's keys and revocations, which are then evidence for a repeated attempt.
 * Errors: ExitError; DiskError.
 */
export async function placeTrust(plan: GenerationPlan, machine: MasterMachine): Promise<void> {
  const { source, keys, point, foreignKeys } = plan;
  // A store may be restored without its keys.
  if (source.kind !== 'restore' && foreignKeys[0] !== undefined)
    throw createDamageError(`${join(machine.pki, foreignKeys[0])} differs from the cluster's`, REPLACE_PKI);
  const revocations = [...(REVOCATIONS.in(point.records) ?? []), ...plan.revocations];
  if (revocations.length > 0) await writeChecked(join(machine.pki, REVOKED_FILE), { revocations }, machine.disk);
  if (digestOf(keys.authorities) !== digestOf(source.keys.authorities))
    await replaceAuthorities(machine, keys.authorities);
}
