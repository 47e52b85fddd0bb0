/** Lists what stands in the way of a change of the release. It changes nothing. */

import { callerResource } from '../../../../apiserver/accounts/parties.ts';
import { KINDS } from '../../../../apiserver/api/kinds.ts';
import { BASELINE_FEATURES } from '../../../../apiserver/scheme/features.ts';
import { groupBy } from '../../../../apiserver/scheme/lists.ts';
import { minorOf, RELEASES, type Release } from '../../../../apiserver/scheme/releases.ts';
import { messageOf } from '../../../../base/error-message.ts';
import { shell } from '../../../../base/shell-word.ts';
import type { UsageReport } from '../../../../base/usage-report.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { isReport, type UsageGap } from '../../../../kube-client/usage/ask.ts';
import type { RolloutIo } from '../../rollout/command.ts';
import { findConflict, OPERATION_NAMES, ROLLOUTS } from '../../rollout/kinds.ts';
import type { MasterMachine } from '../../state/directory.ts';
import { openReport } from '../../state/settings/record.ts';
import { releaseIn } from '../../state/settings/release.ts';
import type { ClusterSettings } from '../../state/settings/values.ts';
import type { Settled } from '../change.ts';
import { kmsOn, transformersOf } from '../stored-secrets.ts';
import { blocker, type Finding } from './finding.ts';
import { goesAway, type Transition } from './losses.ts';
import { type Objects, summarizeLeftovers, surveyObjects } from './objects.ts';
import { tryRelease } from './settings.ts';

/** What a command needs to change the release. */
export interface UpgradeIo extends RolloutIo {
  /** A master's directory, in which settings can be tried. */
  readonly machine: MasterMachine;
  /** Brings the objects that only the API can change up to date. */
  publish(release: Release): Promise<void>;
  /** Connects to a store of --etcd-servers-overrides. The client stays open until the command ends. */
  connect(endpoints: readonly string[]): KvClient;
  /** Asks each master's API server who uses it. */
  askServers(): Promise<ReadonlyMap<string, UsageReport | UsageGap>>;
}

/** Checks the masters, their settings, the kubelets, the objects and the callers. Errors: StoreError. */
export async function checkUpgrade(io: UpgradeIo, settled: Settled, target: Release): Promise<readonly Finding[]> {
  const { current } = settled;
  const from = releaseIn(current.values);
  const usage = await io.askServers();
  const findings = [
    ...checkStep(settled, target),
    ...(await checkMasters(io, settled, { target, usage })),
    ...(await checkSettings(io, settled, target)),
  ];
  const objects = await objectsOf(io, current, { from, to: target });
  if (objects === undefined)
    return [...findings, blocker('cluster', 'objects', 'they can be checked only when the settings are valid')];
  const { blockers, warnings, leftovers } = await surveyObjects(objects);
  return [
    ...findings,
    ...blockers,
    ...warnings,
    ...findCallers([...usage.values()], objects),
    ...summarizeLeftovers(leftovers),
  ];
}

function* checkStep({ state, current }: Settled, target: Release): Iterable<Finding> {
  const from = releaseIn(current.values);
  const distance = minorOf(target) - minorOf(from);
  if (Math.abs(distance) > 1) {
    const next = RELEASES[RELEASES.indexOf(from) + Math.sign(distance)];
    yield blocker('cluster', 'release', `it changes by one at a time; go to ${next} first`);
  }
  const other = findConflict(state, 'upgrade');
  if (other !== undefined)
    yield blocker('cluster', 'settings', `the masters are still applying ${OPERATION_NAMES[other]}`);
  else if (current.formerRelease !== undefined && current.formerRelease !== target)
    yield blocker(
      'cluster',
      'release',
      `the last change is unfinished; run ${shell`keelson upgrade --to ${from}`} first`,
    );
}

async function checkMasters(
  io: UpgradeIo,
  { state }: Settled,
  { target, usage }: { readonly target: Release; readonly usage: ReadonlyMap<string, UsageReport | UsageGap> },
): Promise<readonly Finding[]> {
  const problems = state.masters.map(async (master) => {
    const { name, clientUrls, report } = master;
    const obstacle = ROLLOUTS.upgrade.findObstacle?.(master, io.sealKey());
    const answer = usage.get(name);
    if (!(await io.responds(clientUrls)))
      return `it does not respond; start it, or run ${shell`keelson cluster remove ${name}`}`;
    if (obstacle !== undefined) return `it ${obstacle}`;
    if (!report?.releases?.includes(target))
      return `its Keelson cannot serve Kubernetes ${target}; install the version of this command`;
    if (answer === undefined || isReport(answer)) return undefined;
    return `its API server does not answer: ${answer.problem}`;
  });
  return (await Promise.all(problems)).flatMap((problem, i) =>
    problem === undefined ? [] : [blocker('master', `master ${state.masters[i]?.name}`, problem)],
  );
}

/** Tries the settings of each master, which may have its own, and those that a joining master would get. */
async function checkSettings(io: UpgradeIo, { state, current }: Settled, target: Release): Promise<readonly Finding[]> {
  const errorsOf = async (values: ClusterSettings['values']): Promise<readonly string[]> => {
    const [before, after] = [
      await tryRelease(io.machine, { ...current, values }, releaseIn(current.values)),
      await tryRelease(io.machine, { ...current, values }, target),
    ].map(({ errors }) => errors.map((error) => messageOf(error.place === undefined ? error : error.cause)));
    // The others depend on a master's own flags, which are not known here.
    return (after ?? []).filter((message) => !before?.includes(message));
  };
  const shared = await errorsOf(current.values);
  const findings = shared.map((message) => blocker('setting', 'settings', message));
  for (const { name, report } of state.masters) {
    const own = (await errorsOf(openReport(report, io.sealKey()) ?? {})).filter((message) => !shared.includes(message));
    findings.push(...own.map((message) => blocker('setting', `settings of ${name}`, message)));
  }
  return findings;
}

/** Returns the objects of a cluster with these settings, or undefined if a release cannot read the settings. */
export async function objectsOf(
  io: UpgradeIo,
  cluster: ClusterSettings,
  releases: { readonly from: Release; readonly to: Release },
): Promise<Objects | undefined> {
  const { settings: before } = await tryRelease(io.machine, cluster, releases.from);
  const { settings: after } = await tryRelease(io.machine, cluster, releases.to);
  if (before === undefined || after === undefined) return undefined;
  const others = before.overrides.stores.map(({ endpoints, kinds }) => ({ kinds, kv: io.connect(endpoints) }));
  return {
    from: before.tuning.features ?? BASELINE_FEATURES,
    to: after.tuning.features ?? BASELINE_FEATURES,
    prefix: before.storePrefix,
    transformerOf: transformersOf(cluster, kmsOn(io.machine)),
    storeOf: (kind) => others.find(({ kinds }) => kinds.includes(kind))?.kv ?? io.kv,
  };
}

/**
 * Returns a warning for each user who has recently used a kind that goes away. It is no blocker, because many programs
 * list every kind that discovery shows, and do without one that is missing.
 */
function findCallers(answers: readonly (UsageReport | UsageGap)[], transition: Transition): readonly Finding[] {
  const lost = KINDS.filter((kind) => goesAway(kind, transition)).map(callerResource);
  const calls = answers
    .flatMap((answer) => (isReport(answer) ? answer.callers : []))
    .filter(({ resource }) => lost.includes(resource));
  return Array.from(
    groupBy(calls, ({ user }) => user),
    ([user, own]): Finding => ({
      severity: 'warning',
      type: 'caller',
      subject: `user ${user}`,
      message: `it has recently used ${[...new Set(own.map(({ resource }) => resource))].sort().join(', ')}`,
    }),
  ).sort((a, b) => a.subject.localeCompare(b.subject));
}
