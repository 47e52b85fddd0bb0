import { assert } from '../../base/assert.ts';
import type { Index } from '../../base/brand.ts';
import { byteString, EMPTY_BYTES, utf8Bytes } from '../../base/bytes.ts';
import { crc32c } from '../../base/crc32c.ts';
import { messageOf } from '../../base/error-message.ts';
import { Prng } from '../../base/prng.ts';
import type { InitialMember, MemberConfig } from '../../member/config.ts';
import type { MemberEvent } from '../../member/observer.ts';
import { FRAME_HEADER_BYTES } from '../../member/peers/frames.ts';
import { MemberRemovedError } from '../../member/start/removed.ts';
import { EMPTY_RANGE_REQUEST, EMPTY_ROLE, EMPTY_USER, encodeRole, encodeUser } from '../../proto/gen/etcd.ts';
import { decodePeerFrame } from '../../proto/gen/peer.ts';
import type { ConfState } from '../../raft/types.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { RaftInvariants } from '../checkers/raft-invariants.ts';
import { RevisionLog } from '../checkers/revision-log.ts';
import { SimClock } from './clock.ts';
import { SimNetwork } from './network.ts';
import type { Plan } from './plan.ts';
import { recordRun } from './recorder.ts';
import { Records } from './records.ts';
import { type ActiveRun, type MemberRun, SimMember } from './sim-member.ts';
import { Trace, type TraceMark } from './trace.ts';
import { Violations } from './violations.ts';

/** A fragment size so small that nearly every transaction is fragmented for watchers that request it. */
const FRAGMENT_BYTES = 150;

/** The interval of progress notifications to idle watchers. */
const PROGRESS_INTERVAL_MS = 700;

/** Number of timers between two samples of the Raft state. */
const TIMERS_PER_SAMPLE = { busy: 25, quiet: 400 };

/** Virtual milliseconds between two polls of a condition. */
const PROBE_MS = 5;

/** A cluster of complete members in one process and one virtual time. All randomness comes from the seed. */
export class World {
  readonly plan: Plan;
  readonly clock = new SimClock();
  readonly prng: Prng;
  readonly network: SimNetwork;
  /** All members that were ever part of the cluster. */
  readonly members: SimMember[] = [];
  readonly trace: Trace;
  readonly violations = new Violations(
    () => this.clock.nowMs(),
    (text) => this.note(() => `x ${text}`, { type: 'violation' }),
  );
  readonly log = new RevisionLog();
  readonly raft = new RaftInvariants();
  readonly records = new Records();
  /** The violations that the profile's own checkers found. */
  readonly verdicts: (readonly [checker: string, violations: readonly string[]])[] = [];
  /** When a revision was first seen. */
  readonly revisionMs = new Map<number, number>();
  /** Settles when all clients should stop. */
  readonly stopped: Promise<undefined>;
  /** When all faults were healed; Infinity until then. */
  healedMs = Number.POSITIVE_INFINITY;
  /** Once set, clients start no new operations. */
  isOver = false;
  isStopped = false;
  /** Whether the profile's scripted sequence is still running. */
  isAiming = false;
  /** The names of clients that are changing the membership. */
  readonly changers = new Set<string>();
  #stop: () => void = () => undefined;
  readonly #keysAt = new Map<
    number,
    { readonly name: string; readonly digest: number; readonly values: (number | undefined)[] }
  >();
  #turn = 0;
  #sampledAt = 0;

  constructor(plan: Plan, options: { readonly trace?: Trace } = {}) {
    this.plan = plan;
    this.prng = new Prng(plan.seed);
    this.trace = options.trace ?? new Trace();
    this.stopped = new Promise((resolve) => {
      this.#stop = () => resolve(undefined);
    });
    this.network = new SimNetwork({ clock: this.clock, prng: new Prng(this.prng.uint32()), isMessage: isRaftFrame });
    const founders = Array.from({ length: plan.members }, (_, i) => initialMember(`m${i + 1}`));
    for (const { name } of founders) this.#add(this.#config(name, founders, 'new'));
  }

  /** Returns the next logical timestamp of the run. */
  nextTurn(): number {
    return ++this.#turn;
  }

  /** The members that an operator has not removed. */
  get present(): readonly SimMember[] {
    return this.members.filter(({ isRetired }) => !isRetired);
  }

  /**
   * Whether one member may lose its disk: no other member has lost its own, and no other member may be leaving by an
   * order of unknown outcome. While a member joins as a learner, two voters may be all there are.
   */
  get canSpareOne(): boolean {
    const voters = this.leader?.running?.member.machine.conf().voters ?? [];
    return voters.length >= 3 && this.present.every(({ isTainted, isLeaving }) => !isTainted && !isLeaving);
  }

  get leader(): SimMember | undefined {
    return this.present.find((member) => member.running?.member.isLeader);
  }

  /** A random running member; one whose process is paused does not respond until it resumes. */
  someMember(prng: Prng): { readonly name: string; readonly run: ActiveRun; readonly at: SimMember } | undefined {
    const running = this.present.filter(({ running }) => running !== undefined && !running.member.isLearner);
    if (running.length === 0) return undefined;
    const at = prng.pick(running);
    const run = at.running;
    return run === undefined ? undefined : { name: at.name, run, at };
  }

  /**
   * Checks that all members hold byte-identical keys at one revision. It runs whenever a member has published, at that
   * member's current revision. (Events are compared at every revision; see recorder.ts.)
   */
  compareKeys(name: string, machine: Machine): void {
    const { revision } = machine;
    const plan = machine.range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' });
    if (plan.type === 'error') return;
    // Values that a member has not cached are compared by their hashes at the end.
    const { kvs } = plan.type === 'ready' ? plan : plan.finish(plan.revisions.map(() => EMPTY_BYTES));
    const digest = keysOf(machine).reduce((crc, kv) => crc32c(kv, crc), 0);
    const values = kvs.map((kv) => (kv.length === 0 ? undefined : crc32c(kv)));
    const known = this.#keysAt.get(revision);
    if (known === undefined) this.#keysAt.set(revision, { name, digest, values });
    else if (known.digest !== digest || values.some((crc, i) => crc !== undefined && (known.values[i] ??= crc) !== crc))
      this.violations.push(`revision ${revision}: the keys of ${name} are not those of ${known.name}`);
  }

  /** Makes the member assert the invariants of its in-memory state. */
  checkMember({ name, running }: SimMember): void {
    try {
      running?.member.check();
    } catch (error) {
      this.violations.push(`${name} has a broken invariant: ${messageOf(error)}`);
    }
  }

  start(): void {
    for (const member of this.members) member.start();
  }

  /** Starts every member that is down; true when none is. */
  startAll(): boolean {
    const down = this.present.filter(({ isDown, isTainted }) => isDown && !isTainted);
    for (const member of down) member.start();
    return down.length === 0;
  }

  /** Prepares a member that is to join a cluster of these peer URLs, its own included. */
  addJoining(name: string, peerUrls: readonly string[]): SimMember {
    const member = this.#add(this.#config(name, [], 'existing'));
    member.expect(peerUrls);
    return member;
  }

  /** Writes a line of the run's trace; `text` is only called when the trace needs it. */
  note(text: () => string, mark?: TraceMark): void {
    this.trace.add(this.clock.nowMs(), text, mark);
  }

  /** Records that a part of the world is broken or repaired. */
  noteFault(what: string): void {
    this.note(() => `! ${what}`, { type: 'fault' });
  }

  /** Advances time, sampling the Raft state periodically. */
  async run(durationMs: number): Promise<void> {
    const untilMs = this.clock.nowMs() + durationMs;
    await this.until(() => false, durationMs);
    if (this.isBroken) return;
    await this.clock.run(Math.max(0, untilMs - this.clock.nowMs()));
  }

  /** Resolves with whether `condition` held in time; immediately if a violation has been found. */
  until(condition: () => boolean, limitMs: number): Promise<boolean> {
    let nextProbeMs = this.clock.nowMs();
    return this.clock.runUntil(() => {
      this.#sample();
      if (this.isBroken) return true;
      if (this.clock.nowMs() < nextProbeMs) return false;
      nextProbeMs = this.clock.nowMs() + PROBE_MS;
      return condition();
    }, limitMs);
  }

  /** Whether a member or Raft violated an invariant, which makes continuing pointless. */
  get isBroken(): boolean {
    return !this.violations.isEmpty || this.raft.violations.length > 0;
  }

  /** Makes everything whole again: all members run, nothing is cut, slowed or lost. */
  heal(): void {
    this.network.heal();
    this.network.setLoss(0);
    this.network.setDelay(0.2, 3);
    for (const member of this.present) {
      this.putDiskBack(member);
      member.healDisk();
      member.resume();
      member.start();
    }
    this.noteFault('all faults are healed');
  }

  /** Replaces a stopped member's disk with an empty one. Its next start uses its usual flags. */
  emptyDisk(member: SimMember): void {
    member.crash('process');
    member.emptyDisk();
    this.raft.forget(member.name);
  }

  /**
   * Restores the removed disk, unless the replacement has become a member of its own. Returns false if there is nothing
   * to do.
   */
  putDiskBack(member: SimMember): boolean {
    if (!member.isEmptied) return false;
    member.crash('process');
    this.raft.forget(member.name);
    return member.putDiskBack();
  }

  stop(): void {
    this.isStopped = true;
    this.#stop();
  }

  /** Reports whether all members have applied the same entries, none is fenced, and there is one leader. */
  isSettled(): boolean {
    const statuses = this.present.map((member) => member.running?.member.raftStatus());
    const [first] = statuses;
    if (first === undefined || first.leader === 0n) return false;
    if (this.present.some(({ running }) => running?.member.fenced !== undefined)) return false;
    return statuses.every(
      (s) =>
        s !== undefined &&
        s.leader === first.leader &&
        s.applied === first.applied &&
        s.commit === first.commit &&
        s.applied === s.commit,
    );
  }

  /** Samples the Raft state of all members, in addition to the periodic samples. */
  probe(): void {
    this.#sampledAt = this.clock.fired;
    for (const { name, running } of this.members) if (running !== undefined) this.#sampleOne(name, running);
  }

  #sample(): void {
    if (this.clock.fired - this.#sampledAt < TIMERS_PER_SAMPLE[this.plan.isQuiet ? 'quiet' : 'busy']) return;
    this.probe();
  }

  #sampleOne(name: string, { number, member }: ActiveRun): void {
    if (!member.isRunning) return;
    const { role, term, commit, firstIndex, lastIndex } = member.raftStatus();
    const { applied, appliedTerm } = member.machine;
    this.raft.add({
      member: name,
      run: number,
      isLeader: role === 'leader',
      term,
      commit,
      firstIndex,
      lastIndex,
      termOf: (index) => member.termOf(index as Index),
      applied,
      appliedTerm,
    });
  }

  #config(name: string, initialCluster: readonly InitialMember[], state: 'new' | 'existing'): MemberConfig {
    const { tickMs, limits, watchLimits, raftLimits, foundingListenMs } = this.plan;
    // No result may depend on these choices, so members differ in them.
    const own = new Prng(crc32c(utf8Bytes(name), this.plan.seed));
    return {
      name,
      dataDir: `/${name}`,
      listenPeerAddresses: [`${name}:2380`],
      advertisePeerUrls: [`http://${name}:2380`],
      advertiseClientUrls: [`http://${name}:2379`],
      initialCluster,
      initialClusterState: state,
      initialClusterToken: 'sim',
      serverVersion: '3.6.0',
      checkpointsLeases: this.plan.seed % 3 === 0,
      valueCacheBytes: own.pick(READS_MEMORY.includes(this.plan.profile) ? [Number.POSITIVE_INFINITY] : CACHE_BYTES),
      tickMs,
      limits: {
        ...limits,
        foundingListenMs,
        sweepPieceBytes: this.plan.seed % 2 === 0 ? 0 : 4000,
        checkpointEveryBytes: own.pick([0, 20_000, Number.POSITIVE_INFINITY]),
        scrubEveryMs: this.plan.durationMs / own.pick([0.5, 4]),
      },
      watchLimits: { ...watchLimits, fragmentBytes: FRAGMENT_BYTES },
      watchProgressIntervalMs: PROGRESS_INTERVAL_MS,
      ...(raftLimits !== undefined && { raftLimits }),
    };
  }

  #add(config: MemberConfig): SimMember {
    const { clock, network, prng } = this;
    const member = new SimMember({
      config,
      clock,
      network,
      prng,
      onEvent: (of, run, event) => this.#onEvent(of, run, event),
      onChange: (of, type) => this.note(() => `${of.name} ${WORDS[type]}`, { type, member: of.name }),
      onStarted: (of, run) => void recordRun(this, of, run),
      onStartFailed: (of, run, error) => this.#onStartFailed(of, run, error),
    });
    if (this.plan.drift > 0) member.clockRate = 1 + (2 * prng.unit() - 1) * this.plan.drift;
    this.members.push(member);
    return member;
  }

  #onStartFailed(member: SimMember, run: MemberRun, error: unknown): void {
    const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
    if (member.hasChangedDisks && reason.includes('already been bootstrapped')) member.isTainted = true;
    this.note(() => `${member.name} could not start: ${error instanceof Error ? error.message : reason}`);
    if (member.isLeaving && error instanceof MemberRemovedError) member.isRetired = true;
    // The membership may have changed since the operator wrote the configuration, so the operator reads it again (and
    // must succeed in the end).
    const isOutdated = !member.hasTakenPart && reason.includes('cannot join the cluster');
    const isExcused = this.#isExcused(member, run, reason) || member.isRetired || isOutdated;
    if (!isExcused) this.violations.push(`${member.name} could not start: ${reason}`);
    member.crash('process');
  }

  #onEvent(member: SimMember, run: MemberRun, event: MemberEvent): void {
    this.note(() => `${member.name}#${run.number} ${JSON.stringify(event, hexIds)}`, markOf(member.name, event));
    if (event.type === 'leaderChanged' && run.member !== undefined && !run.isOver)
      this.#sampleOne(member.name, run as ActiveRun);
    if (event.type === 'rebuilt' || event.type === 'snapshotInstalled') member.isRotten = false;
    // The fence has ended the recorder's watch.
    if (event.type === 'rebuilt' && event.aside === undefined) void recordRun(this, member, run as ActiveRun);
    if (event.type === 'forgotten' && member.hasChangedDisks) member.isTainted = true;
    if (event.type === 'fenced' && member.wasDamaged && !event.reason.includes('differs')) return;
    if (!ENDS.has(event.type) || !('reason' in event || event.type === 'removed')) return;
    if (event.type === 'removed') {
      if (member.program !== undefined) return; // The program decides what follows.
      if (member.isLeaving) member.isRetired = true;
      else this.violations.push(`${member.name} was removed, which no client had asked for`);
    } else if (!this.#isExcused(member, run, event.reason))
      this.violations.push(`${member.name} ${event.type}: ${event.reason}`);
    if (event.type === 'fenced') return; // it repairs itself
    this.clock.after(0, () => {
      if (member.run === run) member.crash('process');
    });
  }

  #isExcused(member: SimMember, run: MemberRun, reason: string): boolean {
    // The run that was to notice may have been killed before it could.
    if (member.isRotten && reason.includes('is damaged')) return true;
    return run.isExcused || member.isTainted;
  }
}

/**
 * Returns a member's client-visible state as a string, which is equal on members that have applied the same entries.
 */
export function contentOf(member: SimMember): string {
  const machine = member.running?.member.machine;
  if (machine === undefined) return 'down';
  const kvs = keysOf(machine).map((kv) => byteString(kv));
  const leases = machine
    .leaseIds()
    .map((id) => [id.toString(16), machine.lease(id)?.keys, machine.lease(id)?.grantedTtlSeconds]);
  const members = machine.members().map(({ ID, ...rest }) => ({ ...rest, ID: ID.toString(16) }));
  const { auth, revision, compactRevision: compact } = machine;
  const users = auth.userNames().map((name) => byteString(encodeUser(auth.user(name) ?? EMPTY_USER)));
  const roles = auth.roleNames().map((name) => byteString(encodeRole(auth.role(name) ?? EMPTY_ROLE)));
  const conf = confText(machine.conf());
  return JSON.stringify({
    revision,
    compact,
    kvs,
    leases,
    members,
    conf,
    auth: [auth.revision, auth.enabled, users, roles],
  });
}

/** Returns all current keys without their values. */
function keysOf(machine: Machine): readonly Uint8Array[] {
  const plan = machine.range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0', keysOnly: true });
  assert(plan.type === 'ready', 'the index has all keys');
  return plan.kvs;
}

function confText({ voters, votersOutgoing, learners }: ConfState): string {
  return [voters, votersOutgoing, learners].map((ids) => ids.map((id) => id.toString(16)).join(' ')).join(' | ');
}

function initialMember(name: string): InitialMember {
  return { name, peerUrls: [`http://${name}:2380`] };
}

/** From no value at all to every one. */
const CACHE_BYTES = [0, 100, 400, 2000, Number.POSITIVE_INFINITY];

/** The profiles that find the controllers' leader by its value in a member's memory. */
const READS_MEMORY: readonly Plan['profile'][] = ['degraded-master', 'degraded-masters', 'silent-master'];

/** The events after which a member stops serving. */
const ENDS: ReadonlySet<MemberEvent['type']> = new Set(['failed', 'forgotten', 'diskFull', 'fenced', 'removed']);

const WORDS = { up: 'is started', down: 'is down', pause: 'stands still', resume: 'goes on' } as const;

function markOf(member: string, event: MemberEvent): TraceMark | undefined {
  if (event.type !== 'leaderChanged') return undefined;
  return event.isSelf ? { type: 'leader', member, term: event.term } : { type: 'follower', member };
}

function hexIds(_: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString(16) : value;
}

/**
 * Consensus must tolerate the loss of its messages; a call between members is answered on its connection or not at all.
 */
function isRaftFrame(chunk: Uint8Array): boolean {
  try {
    return decodePeerFrame(chunk.subarray(FRAME_HEADER_BYTES)).frame?.case === 'raft';
  } catch {
    return false; // a part of a frame
  }
}
