import { isDeepStrictEqual } from 'node:util';
import { ArchiveError } from '../../backup/archive-error.ts';
import { pointText } from '../../backup/format/names.ts';
import { assert } from '../../base/assert.ts';
import type { CancelSignal } from '../../base/cancel.ts';
import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import type { Declaration } from '../../config/member/declared-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { statusOf } from '../../etcd-client/status.ts';
import { sleep } from '../../io/timers.ts';
import type { MemberConfig } from '../../member/config.ts';
import { hex } from '../../member/peers/hello.ts';
import { prepareDirectory } from '../../member/start/data-directory.ts';
import type { Member } from '../../proto/gen/etcd.ts';
import { CALL } from '../host/limits.ts';
import { removeById } from '../membership/changes.ts';
import { type BootstrapSources, planBootstrap, type RunnableBootstrap } from './bootstrap.ts';
import { type Decision, type Directory, decide, describeSilent, isEntryOf, type Peer, type Quorum } from './decide.ts';
import { clearEmptyDirectory, prepareToJoin } from './directory.ts';
import { DECLARED_LIMITS } from './limits.ts';
import { listenWhileWaiting } from './listener.ts';
import { clusterAt, findQuorum, findSilent, survey } from './peers.ts';

export interface PreparationOptions extends Omit<BootstrapSources, 'restore'> {
  /** Errors: UsageError. */
  readonly readDeclaration: () => Declaration;
  readonly signal: CancelSignal;
  /** Called in each round that ends without a start. */
  readonly onWaiting: (reason: string) => void;
}

/** The configuration with which the member can start, and the step that has led to it. */
export interface Prepared {
  readonly config: MemberConfig;
  readonly step: Exclude<Decision['type'], 'wait' | 'read-archive'>;
}

const BLOCKED_BY_VOTERS: readonly StoreErrorCode[] = ['UNHEALTHY', 'NOT_ENOUGH_STARTED_MEMBERS'];

/** Repeats the decision for a directory on which no member can start, and carries it out. */
export class Preparation {
  readonly #options: PreparationOptions;
  readonly #directory: Exclude<Directory, { type: 'member' }>;
  #planned: { readonly bootstrap: RunnableBootstrap; readonly of: Declaration; readonly atMs: number } | undefined;
  #seenMembers: readonly Member[] = [];

  constructor(directory: Exclude<Directory, { type: 'member' }>, options: PreparationOptions) {
    this.#directory = directory;
    this.#options = options;
  }

  /** Returns undefined if the signal aborts first. Errors: DiskError, NetworkError. */
  async run(): Promise<Prepared | undefined> {
    const { config, io, signal, onWaiting } = this.#options;
    const closeListener = await listenWhileWaiting(config, io, () => {
      const bootstrap = this.#planned?.bootstrap;
      const clusterId = bootstrap === undefined || bootstrap.type === 'rejected' ? 0n : bootstrap.clusterId;
      return { isEmpty: this.#directory.type === 'empty', clusterId, members: this.#seenMembers };
    });
    try {
      for (; !signal.aborted; await sleep(io.clock, DECLARED_LIMITS.roundMs, signal)) {
        const outcome = await this.#round().catch((error: unknown) => ({ reason: explain(error) }));
        if ('step' in outcome) return outcome;
        onWaiting(outcome.reason);
      }
      return undefined;
    } finally {
      await closeListener();
    }
  }

  async #round(): Promise<Prepared | { readonly reason: string }> {
    const { io, readDeclaration } = this.#options;
    const declaration = readDeclaration();
    if (!isDeepStrictEqual(this.#planned?.of, declaration)) this.#planned = undefined;
    const config = { ...this.#options.config, initialCluster: declaration.members };
    const others = declaration.members.filter(({ name }) => name !== config.name);
    const peers = await survey(io, others);
    this.#seenMembers = peers.flatMap(({ status }) => (status?.memberId ? status.members : []));
    const state = { config, directory: this.#directory, peers, quorum: await findQuorum(io, peers) };
    const isFresh = io.clock.nowMs() - (this.#planned?.atMs ?? Number.NEGATIVE_INFINITY) < DECLARED_LIMITS.archiveMs;
    const decision = decide({ ...state, bootstrap: isFresh ? this.#planned?.bootstrap : undefined });
    switch (decision.type) {
      case 'wait':
        return decision;
      case 'read-archive': {
        const bootstrap = await planBootstrap({ ...this.#options, config, restore: declaration.restore });
        this.#planned = { bootstrap, of: declaration, atMs: io.clock.nowMs() };
        // Reading may have taken long, so the others are asked again.
        return this.#round();
      }
      case 'join':
        return (await this.#joinOrExplain(config, decision.quorum, peers)) ?? { step: 'join', config };
      case 'found':
      case 'restore':
        return (await this.#begin(config)) ?? { step: decision.type, config };
      case 'start':
        return { step: 'start', config };
    }
  }

  /** Returns a reason to wait if voters that do not respond prevent the join. */
  async #joinOrExplain(
    config: MemberConfig,
    quorum: Quorum,
    peers: readonly Peer[],
  ): Promise<{ readonly reason: string } | undefined> {
    const voters = quorum.members.filter((each) => !each.isLearner && !isEntryOf(each, config.advertisePeerUrls));
    const silent = await findSilent(this.#options.io, voters, peers);
    const blocked = { reason: `this member cannot join yet, because ${describeSilent(silent, peers)}` };
    // A learner could not respond to a leader that has moved.
    const leader = peers.find(({ url }) => url === quorum.url)?.status?.leader;
    if (silent.some(({ ID }) => ID === leader && peers.some(({ status }) => status?.memberId === ID))) return blocked;
    try {
      await this.#join(config, quorum);
      return undefined;
    } catch (error) {
      const isRejected = error instanceof StoreError && BLOCKED_BY_VOTERS.includes(error.code);
      if (!isRejected) throw error;
      return silent.length > 0
        ? blocked
        : { reason: 'too few voters have been connected long enough to admit a member' };
    }
  }

  /** Replaces the member's old entry with a learner. The old ID has lost its votes, so it is never used again. */
  async #join(config: MemberConfig, { url, members }: Quorum): Promise<void> {
    const { io, logger } = this.#options;
    const access = { cluster: clusterAt(io, url), clock: io.clock };
    const peerURLs = config.advertisePeerUrls;
    // Files may have appeared during the wait. They must stop the join before it changes the cluster.
    await prepareDirectory(io.disk, config);
    const old = members.filter((member) => isEntryOf(member, peerURLs));
    for (const { ID } of old) await removeById(access, ID);
    // Only the next round tries again, so that a member that is stopped or no longer declared leaves no learner behind.
    const { member } = await access.cluster.memberAdd({ peerURLs, isLearner: true }, CALL);
    assert(member !== undefined, 'an addition returns the new member');
    if (this.#directory.type === 'empty') await clearEmptyDirectory(io.disk, config);
    const aside = await prepareToJoin(io, config, member.ID);
    const replaced = old.map(({ ID }) => hex(ID)).join() || undefined;
    logger.info({ memberId: hex(member.ID), replaced, oldData: aside }, 'joining the cluster as a learner');
  }

  async #begin(config: MemberConfig): Promise<{ readonly reason: string } | undefined> {
    const { io, logger, onWaiting } = this.#options;
    const planned = this.#planned;
    const directory = this.#directory;
    assert(planned !== undefined && planned.bootstrap.type !== 'rejected', 'a cluster begins by a plan');
    assert(directory.type === 'empty', 'only an empty directory begins a cluster');
    const { clusterId, run } = planned.bootstrap;
    // The others may be recording this directory as a founder's right now.
    if (directory.founder?.clusterId !== clusterId) await clearEmptyDirectory(io.disk, config);
    if (run === undefined) return undefined;
    onWaiting('restoring the archive');
    try {
      const { point, keys, leases } = await run();
      logger.info({ point: pointText(point), keys, leases }, 'restored the archive');
      return undefined;
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      const reason = `the restore has failed: ${error.message}`;
      this.#planned = { ...planned, bootstrap: { type: 'rejected', reason }, atMs: io.clock.nowMs() };
      return { reason };
    }
  }
}

/** Returns the text of an error that may pass, and throws any other. */
function explain(error: unknown): string {
  if (error instanceof UsageError) return error.message;
  if (!(error instanceof StoreError)) throw error;
  return `the last attempt has failed: ${error.code === 'UNIMPLEMENTED' ? error.message : statusOf(error).text}`;
}
