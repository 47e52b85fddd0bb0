import { assert } from '../../../base/assert.ts';
import { judgeSuccessor, type PeriodAges, type Succession } from '../../../base/quorum-period.ts';
import type { ExitError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { pending, waitFor } from '../../host/wait.ts';
import { RECONCILER_LIMITS } from '../reconciler/limits.ts';
import { AGAIN, type Reconciler } from '../reconciler/reconciler.ts';
import { describeGeneration, type Generation, merge, supersedes, threatens } from '../state/generation/generation.ts';
import { GENERATION_LIMITS } from '../state/generation/limits.ts';
import { GENERATION, NOTICES, postNotice, readNotices } from '../state/generation/records.ts';
import { NO_TIMELINE } from './archived.ts';
import { type Age, NewNotices } from './new-notices.ts';
import type { Peer } from './scout.ts';
import { fenceSelf, formerUrlsOf, type GenerationHost, generationOf, keep, type Survey, synchronize } from './start.ts';

/** A master's member, as the guard sees it. */
export interface GuardedMember {
  readonly kv: KvClient;
  hasLeader(): boolean;
  /** Returns the member's own view of the period, which includes what its peers knew. */
  quorum(): PeriodAges | undefined;
  /** Returns the timeline that the member writes as the leader, or 0. */
  timeline(): number;
}

/** The time in which a master has had a quorum without an interruption. Times are monotonic. */
interface OwnPeriod {
  readonly sinceMs: number;
  /** Whether the cluster was running already, so that only its other masters know since when. */
  readonly isJoined: boolean;
}

/** A successor about which the master has not decided yet. */
interface Threat {
  readonly generation: Generation;
  /** When it began, by this master's monotonic clock, if that is known. */
  readonly beganMs: number | undefined;
  /** The earliest and the latest time at which it can have begun, according to notices that may be old. */
  readonly beganAfterMs: number;
  readonly beganByMs: number;
}

/** Announces a running master's generation, reports other ones, and ends the master if its cluster was replaced. */
export class GenerationGuard {
  /** Resolves when the master must stop. */
  readonly superseded: Promise<ExitError>;
  /** The number of other generations of which the store has a notice. */
  conflicts = 0;
  readonly #host: GenerationHost;
  readonly #member: GuardedMember;
  readonly #threats = new Map<string, Threat>();
  readonly #newNotices: NewNotices;
  #isFenced = false;
  #end: (error: ExitError) => void = () => undefined;
  #period: OwnPeriod | undefined;
  #hasLeader = false;
  #ledMs: number;
  #peers: readonly Peer[];
  /** The generations that the last probe of the archive found; undefined if it failed. */
  #archivedIds: readonly string[] | undefined;
  #readAtMs = 0;
  /** Set while the archive does not name the generation that this master has begun. */
  #isUnannounced: boolean;

  constructor(host: GenerationHost, member: GuardedMember, survey: Survey) {
    this.#host = host;
    this.#member = member;
    this.#newNotices = new NewNotices(member.kv, host.clock);
    this.#ledMs = host.clock.nowMs();
    this.#period = survey.isClusterRunning ? { sinceMs: this.#ledMs, isJoined: true } : undefined;
    this.#peers = survey.peers;
    this.#archivedIds = survey.isArchiveRead ? survey.known.map(({ id }) => id) : undefined;
    const own = generationOf(host);
    const isOnlyMaster = host.record().others.length === 0;
    this.#isUnannounced = isOnlyMaster && own.number > 1 && this.#archivedIds?.includes(own.id) === false;
    this.superseded = new Promise((resolve) => {
      this.#end = resolve;
    });
  }

  /** The reconcilers of this guard. They are separate, so that an unreachable peer or archive delays nothing else. */
  get reconcilers(): readonly Reconciler[] {
    const { visitMs, readArchiveMs } = GENERATION_LIMITS;
    const unlessFenced = (work: () => Promise<unknown>) => async () => this.#isFenced || work();
    return [
      {
        name: 'generation-quorum',
        inputs: { everyMs: RECONCILER_LIMITS.tickMs },
        reconcile: async () => this.#trackQuorum(),
      },
      {
        name: 'generation',
        inputs: {
          records: [GENERATION, NOTICES],
          local: () => [
            this.#hasLeader,
            this.#threats.size,
            this.#peers,
            generationOf(this.#host),
            // A recent read lets the master judge a successor by its first notice.
            this.#isOnProbation() && Math.floor(this.#host.clock.nowMs() / visitMs),
          ],
        },
        reconcile: unlessFenced(() => this.#follow()),
      },
      {
        name: 'generation-peers',
        inputs: { local: () => this.#hasLeader, everyMs: visitMs },
        reconcile: unlessFenced(() => this.#visit()),
      },
      {
        name: 'generation-archive',
        inputs: { local: () => this.#member.timeline(), everyMs: readArchiveMs },
        reconcile: unlessFenced(() => this.#useArchive()),
      },
    ];
  }

  /** Waits, for a bounded time, until old masters that start would find this generation in the archive. */
  async untilAnnounced(): Promise<void> {
    const { archiveMs: timeoutMs, announcedPollMs: pauseMs } = GENERATION_LIMITS;
    await waitFor(
      { clock: this.#host.clock, timeoutMs, pauseMs },
      (isLast) => isLast || !this.#isUnannounced || pending(),
    );
  }

  #trackQuorum(): void {
    const nowMs = this.#host.clock.nowMs();
    if (nowMs - this.#ledMs > GENERATION_LIMITS.interruptionMs) this.#period = undefined;
    this.#hasLeader = this.#member.hasLeader();
    if (this.#hasLeader) {
      this.#ledMs = nowMs;
      this.#period ??= { sinceMs: nowMs, isJoined: false };
    }
  }

  /** Returns the start of the cluster's period, also by what the member knows. */
  #sinceMs(): number | undefined {
    const own = this.#period;
    return own && Math.min(own.sinceMs, this.#host.clock.nowMs() - (this.#member.quorum()?.ageMs ?? 0));
  }

  /** Reports whether the cluster has a quorum, but would still stop for a successor that is older than that. */
  #isOnProbation(): boolean {
    const sinceMs = this.#sinceMs();
    return sinceMs !== undefined && this.#host.clock.nowMs() - sinceMs < GENERATION_LIMITS.probationMs;
  }

  /**
   * Judges the successors of which the store has a notice. After the probation, it reads only the member's memory,
   * unless something has changed. The verdict on a threat depends on the time.
   */
  async #follow(): Promise<unknown> {
    const { kv } = this.#member;
    const notices = await readNotices(kv);
    this.#trackQuorum();
    await synchronize(this.#host, kv, { mayWrite: false });
    this.conflicts = new Set(notices.map(({ generation }) => generation.id)).size;
    for (const { generation, ageMs } of notices) this.#note(generation, { minAgeMs: ageMs });
    const hadThreats = this.#threats.size > 0;
    await this.#decide();
    if (!this.#hasLeader) return hadThreats && AGAIN;
    if (!this.#isFenced && this.#isOnProbation()) {
      const posted = await this.#newNotices.read();
      for (const [generation, age] of posted) this.#note(generation, age);
      if (posted.length > 0) await this.#decide();
    }
    await synchronize(this.#host, kv, { mayWrite: true });
    return hadThreats && AGAIN;
  }

  #note(generation: Generation, { ageMs, minAgeMs = 0, maxAgeMs = Number.POSITIVE_INFINITY }: Age = {}): void {
    if (!threatens(generation, generationOf(this.#host))) return;
    const known = this.#threats.get(generation.id);
    if (known === undefined && this.#threats.size >= GENERATION_LIMITS.ids) return;
    const nowMs = this.#host.clock.nowMs();
    const beganMs = known?.beganMs ?? (ageMs === undefined ? undefined : nowMs - ageMs);
    const beganByMs = Math.min(known?.beganByMs ?? nowMs, nowMs - minAgeMs);
    const beganAfterMs = Math.max(known?.beganAfterMs ?? Number.NEGATIVE_INFINITY, nowMs - maxAgeMs);
    this.#threats.set(generation.id, { generation, beganMs, beganAfterMs, beganByMs });
  }

  async #decide(): Promise<void> {
    assert(!this.#isFenced, 'a master that has fenced itself outlives no successor');
    const host = this.#host;
    const known = this.#peers.map(({ generation }) => generation).reduce(merge, generationOf(host));
    for (const [id, { generation }] of this.#threats) if (!threatens(generation, known)) this.#threats.delete(id);
    const withVerdict = (verdict: Succession): readonly Generation[] =>
      [...this.#threats.values()]
        .filter((threat) => this.#judge(threat) === verdict)
        .map(({ generation }) => generation);
    const successors = withVerdict('stop');
    const claimants = this.#hasLeader ? withVerdict('continue') : [];
    if (successors.length > 0) {
      this.#isFenced = true;
      return this.#end(await fenceSelf(host, successors, this.#peers));
    }
    for (const claimant of claimants)
      host.logger.error(
        {},
        `${describeGeneration(claimant)} claims to replace this cluster, which was running and continues; see keelson status`,
      );
    await keep(host, { generation: merge(known, { ...known, outlived: claimants.map(({ id }) => id) }) });
  }

  #judge(threat: Threat): Succession {
    const nowMs = this.#host.clock.nowMs();
    const sinceMs = this.#sinceMs();
    const period = sinceMs === undefined ? undefined : { sinceMs, lastMs: this.#ledMs };
    // Bounds are as good as a date if both are on the same side of the period's start.
    const isBounded = sinceMs !== undefined && (threat.beganByMs < sinceMs || threat.beganAfterMs >= sinceMs);
    const beganMs = threat.beganMs ?? (isBounded ? threat.beganByMs : undefined);
    const verdict = judgeSuccessor(beganMs, period, { nowMs, probationMs: GENERATION_LIMITS.probationMs });
    // This master has joined a running cluster, and its member may see the leader before a peer has reported since when
    // that has had its quorum. It leaves the decision to the other masters.
    return verdict === 'stop' && this.#period?.isJoined === true ? 'wait' : verdict;
  }

  /**
   * Asks other masters for their generation. With a quorum, it announces this generation to the former masters. Without
   * one, it also asks the peers.
   */
  async #visit(): Promise<void> {
    const host = this.#host;
    const { clock, scout } = host;
    const own = generationOf(host);
    const { others, clientUrl } = host.record();
    const ageMs = (): number => Math.max(0, clock.wallMs() - own.startedMs);
    const former = ageMs() < GENERATION_LIMITS.visitsEndMs ? formerUrlsOf(host) : [];
    const visit = async (url: string): Promise<readonly Peer[]> => {
      const peer = await scout.ask(url);
      if (peer === undefined) return [];
      const { generation, hasQuorum } = peer;
      this.#note(generation);
      if (generation.id !== own.id && hasQuorum && this.#hasLeader)
        await Promise.allSettled([
          scout.notify(url, { generation: own, url: clientUrl, ageMs: ageMs() }),
          postNotice(this.#member.kv, { generation, url }),
        ]);
      return [peer];
    };
    this.#peers = (await Promise.all([...former, ...(this.#period === undefined ? others : [])].map(visit))).flat();
  }

  async #useArchive(): Promise<void> {
    const { clock, scout } = this.#host;
    const timeline = this.#member.timeline();
    const dueMs = this.#readAtMs === 0 ? clock.nowMs() : this.#readAtMs;
    this.#readAtMs = clock.nowMs() + GENERATION_LIMITS.readArchiveMs;
    const archived = await scout.readArchive();
    // After a pause of this machine, the previous probe is too old to date a generation.
    if (clock.nowMs() - dueMs > GENERATION_LIMITS.readArchiveMs) this.#archivedIds = undefined;
    const own = generationOf(this.#host);
    const later = [...(archived?.values() ?? [])].flat().filter((other) => supersedes(other, own));
    for (const other of later) this.#note(other, { ageMs: this.#estimateAgeMs(other) });
    this.#archivedIds = archived && later.map(({ id }) => id);
    const isListed = archived?.get(timeline)?.some(({ id, number }) => id === own.id && number >= own.number);
    if (isListed === false && timeline !== NO_TIMELINE && own.number > 1) await scout.archive(own, timeline);
    if (isListed !== undefined && timeline !== NO_TIMELINE) this.#isUnannounced = false;
    // A conflict ends when its timeline is removed, so one without a timeline is not reported.
    for (const [number, generations] of this.#hasLeader ? (archived ?? []) : [])
      for (const generation of generations.filter((other) => number !== NO_TIMELINE && later.includes(other)))
        await postNotice(this.#member.kv, { generation, timeline: number });
  }

  /**
   * Estimates how long ago a generation began, or returns undefined. One that the previous probe of the archive did not
   * find is new. Only after a failed probe does this compare two machines' clocks.
   */
  #estimateAgeMs({ id, startedMs }: Generation): number | undefined {
    if (this.#archivedIds !== undefined) return this.#archivedIds.includes(id) ? undefined : 0;
    return this.#period?.isJoined === true ? undefined : this.#host.clock.wallMs() - startedMs;
  }
}
