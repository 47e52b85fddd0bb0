import type { InjectedFault, Match } from '../fault-injection/types.d.ts';
import { ENDING_TEXTS, type Fault, type Stall, type Trigger } from './fault.ts';
import type { FaultContext } from './fault-context.ts';
import type { Fixture } from './fixture.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { scheduleOutage } from './outages.ts';
import { restart } from './recovery.ts';
import type { Replica } from './replica.ts';
import { isRead, matchOf } from './requests.ts';

type Of<Kind extends Fault['kind']> = Fault & { readonly kind: Kind };

/** Schedules the calls of `cluster.faults` and the signals that make up a fault. */
export function schedule<Kind extends Fault['kind']>(fault: Of<Kind>, context: FaultContext): void {
  const kind: Kind = fault.kind;
  SCHEDULERS[kind](fault, context);
}

const SCHEDULERS: { readonly [Kind in Fault['kind']]: (fault: Of<Kind>, context: FaultContext) => void } = {
  kill,
  'lose-response': loseResponse,
  error: reject,
  conflict,
  'delay-watch': stallWatch,
  'expire-watch': stallWatch,
  'cut-watch': stallWatch,
  'stale-read': staleList,
  'lose-lease': loseLease,
  freeze,
  'control-plane': ({ at, outage }, context) => scheduleOutage(at, outage, context),
};

const replicaNamed = ({ replicas }: Fixture, user: string | undefined): Replica | undefined =>
  replicas.find(({ name }) => name === user);
const healAll = (faults: readonly InjectedFault[]): Promise<unknown> =>
  Promise.all(faults.map((fault) => fault.heal()));

const selectorOf = ({ verb, resource, name }: Trigger): Match => ({
  verb,
  ...matchOf(resource),
  ...(name && { name }),
});

function kill({ at: write }: Fault, { fixture, at, background, begin }: FaultContext): void {
  at({ type: 'after', write }, async (request) => {
    const replica = replicaNamed(fixture, request?.user);
    if (replica === undefined) return;
    begin(request);
    await replica.kill();
    background(() => restart(fixture, [replica]));
  });
}

function loseResponse({ at: write }: Fault, { fixture, at, begin }: FaultContext): void {
  at({ type: 'before', write }, async (request) => {
    const fault = { kind: 'lose-response', ...selectorOf(write) } as const;
    if (request !== undefined) await fixture.faults.aim(request.user, fault, begin);
  });
}

/** Writes the object just before the program does. The fault counts only if the server then reports a conflict. */
function conflict({ at: write }: Fault, { fixture: { faults }, at, begin }: FaultContext): void {
  at({ type: 'before', write }, async (request) => {
    if (request === undefined || request.name === '') return;
    const { id, user, namespace, name } = request;
    const aimed = await faults.aim(user, { kind: 'conflict', ...selectorOf(write), namespace, name });
    const stop = faults.onRequest((ended) => {
      if (ended.code === 409 && ended.faults.includes(aimed.id)) begin(ended);
      if (ended.id !== id) return;
      stop();
      void aimed.heal();
    });
  });
}

/** An error must be aimed before its request arrives, so it is aimed at the preceding write or the step's start. */
function reject({ at: write, code }: Of<'error'>, { at, aimAtAll, begin }: FaultContext): void {
  const previous = { ...write, nth: isRead(write) ? 0 : write.nth - 1 };
  const nth = isRead(write) && write.name === undefined ? write.nth : 1;
  const type = write.counts === 'changes' ? 'after' : 'before';
  at(previous.nth === 0 ? { type: 'start', step: write.step } : { type, write: previous }, async () => {
    const fault = { kind: 'error', code, realistic: true, nth, ...selectorOf(write) } as const;
    const aimed: readonly InjectedFault[] = await aimAtAll(fault, (request) => {
      begin(request);
      return healAll(aimed);
    });
    at({ type: 'settled', step: write.step }, async () => void (await healAll(aimed)));
  });
}

function stallWatch({ kind, at: write, through, resource }: Stall, context: FaultContext): void {
  const { fixture, at, background, aimAtAll, begin } = context;
  const { activity, settings, timeline } = fixture;
  at({ type: 'before', write }, async (request) => {
    begin(request);
    const holds = await aimAtAll({ kind: 'delay-watch', ...matchOf(resource) });
    const endBar = timeline.begin(
      { kind: 'process', source: 'fault', text: `the watch of ${resource} stalls` },
      'paused',
      'stalled watch',
    );
    let isWaiting = through !== undefined;
    const stopWaiting = async (): Promise<void> => {
      isWaiting = false;
    };
    if (through !== undefined) {
      at({ type: 'after', write: through }, stopWaiting);
      at({ type: 'exit', step: through.step }, stopWaiting);
    }
    const release = async (): Promise<void> => {
      // A workload that waits for the program never sends the later write, so idleness ends the stall too.
      await fixture.until(
        () => activity.idleMs > (isWaiting ? settings.recoveryMs / 3 : settings.settleMs / 2),
        settings.stepTimeoutMs / 2,
      );
      isWaiting = false;
      const sinceMs = timeline.now();
      const endings = kind === 'delay-watch' ? [] : await aimAtAll({ kind, ...matchOf(resource) });
      await healAll([...holds, ...endings.filter(({ fired }) => fired === 0)]);
      endBar();
      timeline.add({ kind: 'process', source: 'fault', text: `the watch of ${resource} ${ENDING_TEXTS[kind]}` });
      if (endings.some(({ fired }) => fired > 0))
        await fixture.until(() => (activity.watchedAtMs.get(resource) ?? 0) > sinceMs, settings.recoveryMs);
    };
    background(release, () => isWaiting);
  });
}

/** Restarts the program on a server that lags: its first list shows the past, and its watch catches up later. */
function staleList({ at: write, resource }: Of<'stale-read'>, { fixture, at, aimAtAll, begin }: FaultContext): void {
  const { activity, observer, replicas, settings, timeline } = fixture;
  at({ type: 'after', write }, async (request) => {
    // The response to a deletion has no revision.
    if (request?.revision === undefined) await observer.catchUp();
    const revision = request?.revision ?? observer.revision;
    at({ type: 'settled', step: settings.workload.length }, async () => {
      begin(request);
      await Promise.all(replicas.map((replica) => replica.kill()));
      const match = matchOf(resource);
      const reads = await aimAtAll({ kind: 'stale-read', revision, verb: ['list', 'watch', 'range'], ...match });
      const holds = await aimAtAll({ kind: 'delay-watch', ...match });
      const sinceMs = timeline.now();
      await restart(fixture, replicas);
      await fixture.until(() => (activity.watchedAtMs.get(resource) ?? 0) > sinceMs, settings.recoveryMs);
      activity.touch();
      // A program that has just started fills further caches before it acts, and its first attempt may fail.
      await fixture.until(() => activity.idleMs > settings.settleMs + settings.recoveryMs / 2, settings.recoveryMs);
      await healAll([...reads, ...holds]);
      timeline.add({
        kind: 'process',
        source: 'fault',
        text: `the watch of ${resource} ${ENDING_TEXTS['delay-watch']}`,
      });
    });
  });
}

/** Makes the leader lose its lease while it keeps running. The step starts when another replica has taken over. */
function loseLease({ at: { step } }: Fault, { fixture, at, begin, expectExits }: FaultContext): void {
  const { faults, leadership, settings } = fixture;
  at({ type: 'start', step }, async () => {
    const leader = replicaNamed(fixture, leadership.leader());
    if (leader === undefined) return;
    begin();
    const { electsByLease } = leadership;
    // An etcd lease is renewed on a stream, which only a network fault can break.
    const fault = await faults.aim(
      leader.name,
      electsByLease
        ? { kind: 'error', code: 500, realistic: true, resource: 'leases', times: 'always' }
        : { kind: 'cut-off' },
    );
    expectExits((replica) => {
      if (replica === leader) void fault.heal();
      return replica === leader;
    });
    const isReplaced = await awaitSuccessor(fixture, leader);
    if (!isReplaced || !electsByLease) await fault.heal();
    await fixture.pause(RUNNER_LIMITS.failoverGraceMs);
    // A later fault may stop the new leader, and then the old one must be able to win again.
    at({ type: 'settled', step: settings.workload.length }, () => fault.heal());
  });
}

function freeze({ at: write }: Fault, { fixture, frozen, at, background, begin, expectExits }: FaultContext): void {
  const { leadership, settings } = fixture;
  at({ type: 'after', write }, async (request) => {
    const leader = replicaNamed(fixture, request?.user);
    if (leader === undefined || leader.name !== leadership.leader()) return;
    begin(request);
    leader.freeze();
    frozen.add(leader.name);
    expectExits((replica) => replica === leader);
    background(async () => {
      const isReplaced = await awaitSuccessor(fixture, leader);
      if (!isReplaced) leader.thaw();
    });
    at({ type: 'settled', step: settings.workload.length }, async () => leader.thaw());
  });
}

/** Reports whether another replica takes over in time. */
const awaitSuccessor = (fixture: Fixture, { name }: Replica): Promise<boolean> =>
  fixture.until(() => ![undefined, name].includes(fixture.leadership.leader()), fixture.settings.stepTimeoutMs);
