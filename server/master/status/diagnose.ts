import { describeEndedNode } from '../../../base/node-life.ts';
import { shell } from '../../../base/shell-word.ts';
import { isUnsupported, PREVIOUS_RELEASE } from '../../../base/version.ts';
import { mergeShortages } from '../../../kube-client/usage/merge.ts';
import { describeShortage } from '../../../kube-client/usage/text.ts';
import { diagnoseAddons } from './addons.ts';
import { commandsIn, completeCommands, type Selection } from './advice.ts';
import { diagnoseBackup } from './backup.ts';
import { diagnoseConflict, hasConflict } from './conflict.ts';
import { diagnoseExtensions } from './extensions.ts';
import { diagnoseKeys } from './keys.ts';
import { diagnoseKubelets } from './kubelets.ts';
import { STATUS_LIMITS } from './limits.ts';
import { diagnoseNodes, noteNodes } from './nodes.ts';
import { type MemberStatus, nameOf, type Observation } from './observation.ts';
import { diagnosePolicies } from './policies.ts';
import { PROBLEMS, type Problem, problemOf, type Remedy } from './problems.ts';
import { diagnoseTokens } from './tokens.ts';

/** Returns the problems of a cluster, those of the store first. It returns none only if no check has failed. */
export const findProblems = (cluster: Observation, nowMs: number, selection: Selection = {}): readonly Problem[] =>
  diagnose(cluster, nowMs).map((found) => ({
    ...found,
    problem: found.kind === 'reconciler-failing' ? completeCommands(found.problem, selection) : found.problem,
    remedy: completeCommands(found.remedy, selection),
  }));

function diagnose(cluster: Observation, nowMs: number): readonly Problem[] {
  const problems = [
    ...diagnoseStore(cluster),
    ...cluster.members
      .filter(({ hasSeceded }) => !(hasSeceded && hasConflict(cluster)))
      .flatMap((member) =>
        [...diagnoseMember(member, cluster), ...diagnoseMaster(member, cluster, nowMs)].map((found) => ({
          ...found,
          master: nameOf(member),
        })),
      ),
    ...diagnoseBackup(cluster),
    ...diagnoseApiServers(cluster),
    ...diagnoseKeys(cluster),
    ...diagnoseChanges(cluster),
    ...diagnoseOtherStores(cluster, nowMs),
    ...diagnoseExtensions(cluster),
    ...diagnoseNodes(cluster.nodes),
    ...diagnoseAddons(cluster.addons),
    ...diagnoseKubelets(cluster.kubelets),
    ...diagnosePolicies(cluster.unenforcedPolicies),
    ...diagnoseTokens(cluster.unlimitedTokens),
  ];
  // A failed check without a remedy of its own is usually the consequence of another problem.
  const failed = cluster.notChecked
    .filter(({ failed, remedy }) => failed && (problems.length === 0 || remedy !== undefined))
    .map(({ subject, reason, remedy, actions }) =>
      problemOf('check-failed', `cannot check ${subject}: ${reason}`, remedy && { remedy, actions }),
    );
  return [...problems, ...failed];
}

/** Returns what an operator should know, although the cluster works. A note does not fail `--check`. */
export function findNotes({ members, nodes, rejectedBalancer }: Observation, nowMs: number): readonly string[] {
  const noteOf = ({ nodeVersion = '' }: MemberStatus): string | undefined => describeEndedNode(nodeVersion, nowMs);
  const notes = [...new Set(members.flatMap((member) => noteOf(member) ?? []))].map(
    (note) =>
      `${note} on ${members
        .filter((member) => noteOf(member) === note)
        .map(nameOf)
        .join(', ')}`,
  );
  if (members.length === 2) notes.push('two members survive no failure; add a third');
  if (rejectedBalancer !== undefined)
    notes.push(
      `kube-proxy does not leave a master without a quorum, because a node could not connect to the balancer at ${rejectedBalancer}; make it reachable on every node, and run kubectl delete configmap --namespace kube-system keelson-addon-kube-proxy`,
    );
  return nodes === undefined ? notes : [...notes, ...noteNodes(nodes)];
}

/**
 * Returns the remedy if another member answers at a member's address, as after a restore. The usual remedies would give
 * the replaced cluster its majority back, and both would accept writes.
 */
const remedyIfReplaced = ({ members }: Observation): Remedy | undefined =>
  members.some(({ isDisplaced }) => isDisplaced)
    ? {
        actions: ['rejoin'],
        remedy:
          'if the cluster was restored, start no old member: stop each, move its data away and join again; otherwise correct the addresses, and start the missing members',
      }
    : undefined;

const removalOf = (member: MemberStatus): string => `run ${shell`keelson cluster remove ${nameOf(member)}`}`;

const startOrRemove = (kind: 'member-down' | 'learner', member: MemberStatus): Remedy => ({
  actions: ['start', 'remove'],
  remedy: `${PROBLEMS[kind].remedy}; if it is gone for good and the others have a quorum, ${removalOf(member)}`,
});

function remedyForDown(member: MemberStatus, cluster: Observation): Remedy {
  if (!member.isUntrusted) return remedyIfReplaced(cluster) ?? startOrRemove('member-down', member);
  return {
    actions: ['remove', 'rejoin', 'resume'],
    remedy: `it has another CA; if it lost its data and created a new cluster, ${removalOf(member)}, move its data away and join again; if you have resumed this cluster, instead stop all masters, and on each, run keelson cluster resume`,
  };
}

const remedyForSplitOff = (name: string, { leader, generation }: Observation): Remedy =>
  leader === null
    ? { remedy: 'decide which one is the real cluster, and stop all members of the other (docs/backup/generations.md)' }
    : {
        actions: ['stop-other-generation'],
        remedy: `if this is the real cluster, ${generation === undefined ? `stop ${name} and rebuild it` : `stop all masters of the other, and then replace ${name} like a lost one`}; its writes are not carried over (docs/backup/generations.md)`,
      };

/** Reports whether only a minority responds, and none of it can read. Its leader steps down a few seconds later. */
function hasJustLostQuorum({ leader, members }: Observation): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ role }) => role !== 'down');
  return (
    leader !== null && 2 * running.length <= voters.length && running.every(({ readError }) => readError !== undefined)
  );
}

function* diagnoseStore(cluster: Observation): Iterable<Problem> {
  const { leader, alarms, unlistedMaster } = cluster;
  if (unlistedMaster !== undefined)
    yield {
      master: unlistedMaster,
      ...problemOf('member-down', `${unlistedMaster}, the master of this directory, is not a member of the cluster`, {
        actions: ['rejoin'],
        remedy:
          'if it was removed, or the cluster was restored or recovered on purpose, stop it, move its data away and join again; after a mistaken recovery, keep its data, stop the recovered master, and run keelson cluster resume',
      }),
    };
  yield* diagnoseConflict(cluster);
  if (leader === null || hasJustLostQuorum(cluster))
    yield problemOf(
      'no-quorum',
      'the reachable members have no leader, so they accept no writes',
      remedyIfReplaced(cluster),
    );
  for (const { member, alarm } of alarms)
    yield problemOf(alarm === 'NOSPACE' ? 'no-space' : 'corrupt', `${member} has the alarm ${alarm}`);
}

function* diagnoseMember(member: MemberStatus, cluster: Observation): Iterable<Problem> {
  const { role, error, readError, quotaShare = 0, clockOffsetSeconds } = member;
  const name = nameOf(member);
  const leader = cluster.members.find((other) => nameOf(other) === cluster.leader);
  const lag = leader?.followerLag?.[member.id] ?? 0;
  if (member.isLearner)
    yield problemOf(
      'learner',
      `${name} is a learner, and does not count toward the quorum`,
      startOrRemove('learner', member),
    );
  else if (member.hasSeceded)
    yield problemOf(
      'member-down',
      `${name} was recovered or forced, and runs as another cluster`,
      remedyForSplitOff(name, cluster),
    );
  else if (member.isFrozen) yield problemOf('member-frozen', `${name} accepts connections, but does not respond`);
  else if (role === 'down')
    yield problemOf('member-down', `${name} is unreachable: ${error}`, remedyForDown(member, cluster));
  else if (leader !== undefined && member.leaderId === null)
    yield problemOf('member-leaderless', `${name} knows no leader`, remedyIfSkipped(cluster));
  else if (readError !== undefined && !hasJustLostQuorum(cluster))
    yield problemOf('member-lagging', `${name} cannot serve current data: ${readError}`);
  else if (lag > STATUS_LIMITS.lagEntries)
    yield problemOf('member-lagging', `${name} is ${lag} entries behind the leader`);
  for (const peer of cluster.members.filter(({ id, role }) => role !== 'down' && member.disconnected?.includes(id)))
    yield problemOf('peer-disconnected', `${name} has no connection to ${nameOf(peer)}`, remedyIfSkipped(cluster));
  if (member.hasShortage)
    yield problemOf('no-space', `${name} is running out of space`, 'read its log, and free disk space or memory');
  if (member.isOpenByDefault) yield problemOf('member-open', `${name} serves the network without authentication`);
  if (member.isDiskSlow) yield problemOf('slow-disk', `the disk of ${name} is too slow for a leader`);
  if (quotaShare > STATUS_LIMITS.quotaShare)
    yield problemOf('quota', `${name} uses ${Math.round(quotaShare * 100)} % of its quota`);
  const skew = clockOffsetSeconds === undefined ? 0 : clockOffsetSeconds - commonClockOffset(cluster);
  if (Math.abs(skew) > STATUS_LIMITS.clockSkewSeconds)
    yield problemOf(
      'clock-skew',
      `the clock of ${name} is ${Math.abs(skew)} s ${skew > 0 ? 'ahead of' : 'behind'} the others`,
    );
}

/** Returns the median. This machine's clock, which may be wrong too, only breaks a tie. */
function commonClockOffset({ members }: Observation): number {
  const offsets = members.flatMap(({ clockOffsetSeconds }) => clockOffsetSeconds ?? []);
  if (offsets.length % 2 === 0) offsets.push(0);
  return offsets.sort((a, b) => a - b)[offsets.length >> 1] ?? 0;
}

function* diagnoseMaster(
  { name, restarts = [], certificate, failingReconcilers = [] }: MemberStatus,
  { reconcilerErrors }: Observation,
  nowMs: number,
): Iterable<Problem> {
  for (const reconciler of failingReconcilers)
    yield problemOf(
      'reconciler-failing',
      `the reconciler ${reconciler} of ${name} keeps failing: ${reconcilerErrors?.[name]?.[reconciler] ?? 'see its log'}`,
    );
  for (const { part, count, secondsAgo } of restarts)
    if (secondsAgo < STATUS_LIMITS.recentExitSeconds)
      yield problemOf(
        'part-restarting',
        `the ${part} process of ${name} exited ${secondsAgo} s ago (restarts: ${count})`,
      );
  if (certificate === undefined) return;
  const expiresMs = Date.parse(certificate.expires);
  const state = expiresMs === 0 ? 'is unreadable' : `is valid only until ${certificate.expires.slice(0, 10)}`;
  if (expiresMs - nowMs < STATUS_LIMITS.certificateMs)
    yield problemOf('certificate', `${certificate.name} of ${name} ${state}`);
}

function* diagnoseApiServers({ apiServers, controllers, missingRoutes = [] }: Observation): Iterable<Problem> {
  for (const { url, master, isPortAssumed, ready, responds, error, kmsProblem } of apiServers) {
    const server = `the API server ${master === undefined ? `at ${url}` : `of ${master}`}`;
    if (!responds)
      yield problemOf(
        'apiserver-down',
        `${server} is unreachable${isPortAssumed ? ' at its assumed port' : ''}: ${error}`,
      );
    else if (!ready && kmsProblem === undefined)
      yield problemOf('apiserver-not-ready', `${server} is not ready: ${error}`);
  }
  const reports = apiServers.map(({ url, master: name = url, shortages = [] }) => ({ name, shortages }));
  for (const shortage of mergeShortages(reports))
    yield problemOf(`${shortage.resource}-shortage`, describeShortage(shortage));
  if (controllers?.leader === null) yield problemOf('no-controllers', 'no API server runs the controllers');
  if (controllers?.isPaused)
    yield problemOf('controllers-paused', 'the controllers are paused, so no Pod is scheduled or replaced');
  for (const { server, isFailing, lastFailure, skipped } of controllers?.failures ?? []) {
    if (isFailing) yield problemOf('controllers-failing', `the controllers of ${server} keep failing: ${lastFailure}`);
    for (const { controller, object } of skipped)
      yield problemOf('skipped-object', `the controller ${controller} of ${server} skips ${object}`);
  }
  for (const { server, service, reason } of missingRoutes)
    yield problemOf('no-route-to-pods', `${server} has no route to the Pods of service ${service}: ${reason}`);
}

/**
 * Returns the remedy if an upgrade has skipped a release, so that members reject each other. The usual remedy would stop
 * a member that the quorum needs.
 */
function remedyIfSkipped({ members }: Observation): string | undefined {
  const versions = new Set(members.flatMap(({ keelsonVersion }) => keelsonVersion ?? []));
  const names = members.filter(({ role, leaderId }) => role !== 'down' && leaderId === null).map(nameOf);
  if (versions.size < 2 || ![...versions].some(isUnsupported) || names.length === 0) return undefined;
  return `a rolling upgrade starts from ${PREVIOUS_RELEASE}: install that on ${names.join(', ')} first, and stop no other member until all have a leader`;
}

/** Finds unfinished changes of the version, the CAs and the settings. */
function* diagnoseChanges(cluster: Observation): Iterable<Problem> {
  const { members, rotationStep, settingsProblems = [] } = cluster;
  const versions = new Set(members.flatMap(({ keelsonVersion }) => keelsonVersion ?? []));
  if (versions.size > 1)
    yield problemOf(
      'mixed-versions',
      `the members run the versions ${[...versions].join(' and ')}`,
      remedyIfSkipped(cluster),
    );
  if (rotationStep !== undefined) yield diagnoseRotation(cluster);
  for (const found of settingsProblems) yield problemOf('settings', found.problem, found);
}

function diagnoseRotation({
  rotationStep: step,
  rotationStopped: reason,
  rotationAwaits: awaited,
}: Observation): Problem {
  const problem = 'the rotation of the CAs is unfinished';
  if (reason !== undefined)
    return problemOf('ca-rotation', `${problem}, and has stopped at step ${step} of 3: ${reason}`, {
      remedy: `fix that, and run keelson certs rotate --ca${step === 3 ? ' --finish' : ''}`,
      actions: [step === 3 ? 'finish-rotation' : 'rotate-cas'],
    });
  if (step === 2 && awaited === undefined) return problemOf('ca-rotation', problem);
  const waiting = awaited?.length ? `, and waits for ${awaited.join(', ')}` : '';
  return problemOf(
    'ca-rotation',
    `${problem}: it is at step ${step} of 3${waiting}`,
    'the masters restart their API servers in turn, and continue by themselves; start or remove masters that stay down',
  );
}

const OF_OTHER_STORE =
  "read the logs of that store's members, and start or replace them (docs/operating/masters.md#several-stores)";

function* diagnoseOtherStores({ otherStores = [] }: Observation, nowMs: number): Iterable<Problem> {
  for (const { resources, status, error = '' } of otherStores) {
    const problems = status === undefined ? [problemOf('member-down', error)] : diagnose(status, nowMs);
    // On a master, the usual commands would change the main store.
    for (const { kind, problem, remedy } of problems)
      yield problemOf(
        kind,
        `store for ${resources.join(', ')}: ${problem}`,
        commandsIn(remedy).length > 0 ? OF_OTHER_STORE : remedy,
      );
  }
}
