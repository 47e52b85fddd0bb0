/** The steps of a change of the release. Each can be repeated. */

import type { Release } from '../../../../apiserver/scheme/releases.ts';
import { createFailure } from '../../../../config/usage-error.ts';
import { pending, waitFor } from '../../../host/wait.ts';
import { awaitTurn, retryRollout } from '../../rollout/command.ts';
import { findConflict } from '../../rollout/kinds.ts';
import { ROLLOUT_LIMITS } from '../../rollout/limits.ts';
import { nextVersion } from '../../state/settings/record.ts';
import { releaseIn, requireRelease, withRelease } from '../../state/settings/release.ts';
import type { ClusterSettings } from '../../state/settings/values.ts';
import { propose, readSettled, type Settled, storeVersions, waitForChange, waitForCopies } from '../change.ts';
import { checkUpgrade, objectsOf, type UpgradeIo } from './check.ts';
import { blockersOf, type Finding } from './finding.ts';
import { removeLeftovers, summarizeLeftovers, surveyObjects } from './objects.ts';

/** The result of `keelson upgrade`. It is the command's JSON. */
export interface Upgrade {
  /** The release that the cluster served before, or that an interrupted command had left. */
  readonly from: Release;
  readonly to: Release;
  /** `returned` means that a blocker appeared while the masters changed, so that they serve `from` again. */
  readonly outcome: 'unchanged' | 'blocked' | 'possible' | 'changed' | 'returned';
  readonly findings: readonly Finding[];
}

export interface UpgradeOptions {
  readonly isDryRun: boolean;
}

/**
 * Changes the release, or finishes an interrupted change to it. Errors: UsageError; ExitError, also if the masters have
 * reverted the change; StoreError.
 */
export const changeRelease = (io: UpgradeIo, to: Release, options: UpgradeOptions): Promise<Upgrade> =>
  retryRollout(() => tryRelease(io, to, options));

async function tryRelease(io: UpgradeIo, to: Release, { isDryRun }: UpgradeOptions): Promise<Upgrade | undefined> {
  if (!isDryRun) await awaitTurn(io, 'upgrade');
  const settled = await readSettled(io);
  if (!isDryRun && findConflict(settled.state, 'upgrade') !== undefined) return undefined;
  const { values, formerRelease } = settled.current;
  const served = requireRelease(values);
  if (served === to && findConflict(settled.state, 'upgrade') === undefined) {
    if (formerRelease === undefined) return { from: to, to, outcome: 'unchanged', findings: [] };
    if (!isDryRun) return finishUpgrade(io, { from: formerRelease, to });
    const { users, rest } = await survey(io, { from: formerRelease, to });
    return {
      from: formerRelease,
      to,
      outcome: users.length > 0 ? 'blocked' : 'possible',
      findings: [...users, ...rest],
    };
  }
  const findings = await checkUpgrade(io, settled, to);
  const isBlocked = blockersOf(findings).length > 0;
  if (isBlocked || isDryRun) return { from: served, to, outcome: isBlocked ? 'blocked' : 'possible', findings };
  if ((await switchMasters(io, settled, { to })) === undefined) return undefined;
  const result = await finishUpgrade(io, { from: served, to });
  return { ...result, findings: [...findings.filter(({ type }) => type === 'caller'), ...result.findings] };
}

type Step = Pick<Upgrade, 'from' | 'to'>;

function switchMasters(
  io: UpgradeIo,
  settled: Settled,
  { to, isReturning }: Pick<Step, 'to'> & Pick<ClusterSettings, 'isReturning'>,
): Promise<ClusterSettings | undefined> {
  const { current } = settled;
  const notice = `changing to Kubernetes ${to}, one master at a time; they continue even if you interrupt the command`;
  const next = {
    ...current,
    values: withRelease(current.values, to),
    formerRelease: releaseIn(current.values),
    isReturning,
  };
  return propose(io, settled, { next, notice });
}

/**
 * Checks the objects again after all masters have changed, and returns to the old release if any needs it. The cluster
 * has accepted such objects until its last master changed, so only this check is conclusive. Those objects are still
 * intact.
 */
export async function finishUpgrade(io: UpgradeIo, step: Step): Promise<Upgrade> {
  const findings = await settleUpgrade(io, step);
  if (blockersOf(findings).length === 0) return { ...step, outcome: 'changed', findings };
  io.print(`objects that need Kubernetes ${step.from} were written meanwhile`);
  await retryRollout(async () =>
    switchMasters(io, await requireServed(io, step.to), { to: step.from, isReturning: true }),
  );
  const others = await settleUpgrade(io, { from: step.to, to: step.from });
  return { ...step, outcome: 'returned', findings: [...findings, ...others] };
}

/** Tidies up and marks the change as finished, unless an object prevents that. Returns the blockers, or what it removed. */
export async function settleUpgrade(io: UpgradeIo, step: Step): Promise<readonly Finding[]> {
  const { objects, users, rest, leftovers } = await survey(io, step);
  if (users.length > 0) return users;
  await removeLeftovers(objects, leftovers);
  await io.publish(step.to);
  // A master and the command may both get here. The new version has the same values, so no master has to try it.
  await waitFor({ clock: io.clock, timeoutMs: ROLLOUT_LIMITS.checkMs }, async () => {
    const {
      state,
      current: { formerRelease, isReturning: _, ...kept },
    } = await requireServed(io, step.to);
    const current = { ...kept, version: nextVersion(state.settings) };
    return (
      formerRelease !== step.from ||
      (await storeVersions(io.kv, state, { current, sealKey: io.sealKey() })) ||
      pending('the settings keep changing; see keelson status')
    );
  });
  await waitForCopies(io);
  return rest;
}

/** Surveys the objects after the masters have changed. `users` are the findings that prevent them from staying. */
async function survey(io: UpgradeIo, step: Step) {
  const objects = await objectsOf(io, (await requireServed(io, step.to)).current, step);
  if (objects === undefined) throw createFailure("cannot read the cluster's settings; see keelson config get");
  const { blockers, warnings, leftovers } = await surveyObjects(objects);
  // A kubelet outside the skew loses no data.
  const users = blockers.filter(({ type }) => type === 'object');
  return { objects, users, leftovers, rest: [...warnings, ...summarizeLeftovers(leftovers)] };
}

async function requireServed(io: UpgradeIo, release: Release): Promise<Settled> {
  const settled = await waitForChange(io);
  if (releaseIn(settled.current.values) === release) return settled;
  throw createFailure('another keelson upgrade has run at the same time; see keelson status');
}
