/** The steps of a change of the release. Each can be repeated. */
import type { Release } from '../../../../apiserver/scheme/releases.ts';
import { createFailure } from '../../../membership/steps.ts';
import { releaseIn, requireRelease, withRelease } from '../../state/settings/release.ts';
import { amend, propose, readSettled, type Settled, waitForChange } from '../change.ts';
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
  /** Brings the objects that only the API can change up to date. */
  readonly publish: (release: Release) => Promise<void>;
}

/**
 * Changes the release, or finishes an interrupted change to it. Errors: UsageError; ExitError, also if the masters have
 * reverted the change; StoreError.
 */
export async function changeRelease(io: UpgradeIo, to: Release, options: UpgradeOptions): Promise<Upgrade> {
  const { isDryRun } = options;
  let settled = await readSettled(io);
  if (!isDryRun && settled.state.record?.changeVersion !== undefined) settled = await waitForChange(io);
  const { values, formerRelease } = settled.current;
  const served = requireRelease(values);
  if (served === to && settled.state.record?.changeVersion === undefined) {
    if (formerRelease === undefined) return { from: to, to, outcome: 'unchanged', findings: [] };
    if (!isDryRun) return finish(io, { from: formerRelease, to }, options);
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
  await switchMasters(io, settled, to);
  const result = await finish(io, { from: served, to }, options);
  return { ...result, findings: [...findings.filter(({ type }) => type === 'caller'), ...result.findings] };
}

type Step = Pick<Upgrade, 'from' | 'to'>;

async function switchMasters(io: UpgradeIo, settled: Settled, to: Release): Promise<void> {
  const { current } = settled;
  io.say(`changing to Kubernetes ${to}, one master at a time; after an interruption, run this command again`);
  const next = { ...current, values: withRelease(current.values, to), formerRelease: releaseIn(current.values) };
  await propose(io, settled, next);
}

/**
 * Until its last master had changed, the cluster accepted objects that use the old release. Now it no longer does, so
 * this check is conclusive. Those objects are still intact, and the masters return to them.
 */
async function finish(io: UpgradeIo, step: Step, options: UpgradeOptions): Promise<Upgrade> {
  const findings = await settle(io, step, options);
  if (blockersOf(findings).length === 0) return { ...step, outcome: 'changed', findings };
  io.say(`objects that need Kubernetes ${step.from} were written meanwhile`);
  await switchMasters(io, await requireServed(io, step.to), step.from);
  const others = await settle(io, { from: step.to, to: step.from }, options);
  return { ...step, outcome: 'returned', findings: [...findings, ...others] };
}

/** Tidies up and marks the change as finished, unless an object prevents that. Returns the blockers, or what it removed. */
async function settle(io: UpgradeIo, step: Step, { publish }: UpgradeOptions): Promise<readonly Finding[]> {
  const { objects, users, rest, leftovers } = await survey(io, step);
  if (users.length > 0) return users;
  await removeLeftovers(objects, leftovers);
  await publish(step.to);
  const settled = await requireServed(io, step.to);
  await amend(io, settled, { ...settled.current, formerRelease: undefined });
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
