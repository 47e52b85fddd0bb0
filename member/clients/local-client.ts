import { StoreError } from '../../base/store-error.ts';
import type { ClusterClient } from '../../etcd-client/cluster-client.ts';
import type { CallCredentials, CallOptions, KvClient, WatchStream } from '../../etcd-client/kv-client.ts';
import { formatShortage } from '../../etcd-client/shortage.ts';
import { WRONG_CLOCK, WRONG_DATE } from '../../etcd-client/wrong-clock.ts';
import type { ForwardedBody } from '../../proto/command-rules.ts';
import type { Identity } from '../../proto/gen/command.ts';
import {
  AlarmAction,
  AlarmType,
  type CompactionRequest,
  type CompactionResponse,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type HashKVResponse,
  type HashResponse,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseKeepAliveResponse,
  type LeaseLeasesResponse,
  type LeaseRevokeRequest,
  type LeaseRevokeResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type SnapshotResponse,
  type StatusResponse,
  type TxnRequest,
  type TxnResponse,
} from '../../proto/gen/etcd.ts';
import { checkDeleteRangeRequest, checkPutRequest, checkRangeRequest, checkTxnRequest } from '../../proto/validate.ts';
import {
  checkAuthenticated,
  checkEach,
  checkLeaseKeys,
  checkRange,
  checkRoot,
  checkTxn,
  type Rights,
} from '../../storage/auth/authorize.ts';
import { isFenced } from '../../storage/machine/alarms.ts';
import type { ActiveAlarm, Machine, Outcome, RangePlan, TxnPlan } from '../../storage/machine/machine.ts';
import type { RangeResult } from '../../storage/mvcc/range.ts';
import { isReadOnlyTxn, isSerializableTxn } from '../../storage/mvcc/txn.ts';
import { alarmName } from '../alarm-events.ts';
import { type Accepted, Access, type RightsCheck } from '../auth/access.ts';
import { MEMORY_LIMITS } from '../limits.ts';
import type { Member } from '../member.ts';
import { type Deadline, deadlineOf, withDeadline } from './deadline.ts';
import { EtcdSnapshots } from './etcd-snapshots.ts';
import { LocalCluster } from './local-cluster.ts';
import { LocalWatchStream } from './local-watch.ts';
import { type PlannedRead, runRead } from './planned-reads.ts';
import { streamRange } from './range-stream.ts';
import { shorterPage } from './shorter-page.ts';

/**
 * Returns an in-process client with everything that the gRPC server offers. It is trusted and ignores credentials; use
 * `publicClient` for external callers.
 */
export function localClient(member: Member): KvClient {
  return new LocalClient(member, new Access(member, { isOwn: true }));
}

/** Returns a client for external callers. Every call runs as the user that its credentials authenticate. */
export function publicClient(member: Member): KvClient {
  return new LocalClient(member, new Access(member, { isOwn: false }));
}

/**
 * Returns the client for the member's health checks. It allows linearizable reads on a learner, which does not serve
 * them but is healthy if it could. Source: etcd api/etcdhttp/health.go, which bypasses the learner check.
 * Its serializable reads do not wait for other founders, which a restart would only delay.
 */
export function healthClient(member: Member): KvClient {
  return new LocalClient(member, new Access(member, { isOwn: true }), { isHealthCheck: true });
}

class LocalClient implements KvClient {
  readonly #member: Member;
  readonly #access: Access;
  readonly #snapshots: EtcdSnapshots;
  readonly #cluster: LocalCluster;
  readonly #isHealthCheck: boolean;

  constructor(member: Member, access: Access, { isHealthCheck = false } = {}) {
    this.#member = member;
    this.#access = access;
    this.#snapshots = new EtcdSnapshots(member);
    this.#cluster = new LocalCluster(member);
    this.#isHealthCheck = isHealthCheck;
  }

  range(request: RangeRequest, options?: CallOptions): Promise<RangeResponse> {
    const response = this.#range(request, options);
    if (request.limit <= 1 || options?.memory === undefined) return response;
    return response.catch((error: unknown) => {
      const page = shorterPage(request, error, (each) =>
        this.#bytesOf({ case: 'requestRange', requestRange: each }, options),
      );
      if (page === undefined) throw error;
      options.memory?.set('responses', 0);
      return this.range(page, options);
    });
  }

  async #range(request: RangeRequest, options?: CallOptions): Promise<RangeResponse> {
    checkRangeRequest(request);
    if (this.#isHealthCheck && request.serializable && !this.#member.isFounded)
      return { header: this.#member.header(0), kvs: [], more: false, count: 0 };
    if (!request.serializable) await this.#barrier(options);
    else if (!this.#member.isFounded) await this.#member.untilFounded(this.#member.deadline(options));
    const known = this.#access.identify(options);
    const caller = known instanceof Promise ? await known : known;
    const check: RightsCheck = (rights) => checkRange(rights, request);
    let reservedBytes = 0;
    if (options?.memory !== undefined) {
      this.#assertMay(caller, check);
      reservedBytes = this.#bytesOf({ case: 'requestRange', requestRange: request }, options);
      const turn = reserve(reservedBytes, options);
      if (turn !== undefined) await turn;
    }
    const plan = (machine: Machine): RangePlan => {
      this.#member.assertServing();
      this.#assertMay(caller, check);
      return machine.range(request);
    };
    const read = this.#read<RangeResult>({ plan, reservedBytes }, options);
    this.#member.countRange();
    const { kvs, more, count, revision } = read instanceof Promise ? await read : read;
    return { header: this.#member.header(revision), kvs, more, count };
  }

  rangeStream(request: RangeRequest, options?: CallOptions): AsyncIterable<RangeResponse> {
    return streamRange(request, (piece) => this.range(piece, options));
  }

  async put(request: PutRequest, options?: CallOptions): Promise<PutResponse> {
    checkPutRequest(request);
    const turn = request.prevKv
      ? reserve(this.#bytesOf({ case: 'requestPut', requestPut: request }, options), options)
      : undefined;
    if (turn !== undefined) await turn;
    const { outcome, revision } = await this.#propose({ case: 'put', put: request }, 'put', options);
    return { header: this.#member.header(revision), prevKv: outcome.prevKv };
  }

  async deleteRange(request: DeleteRangeRequest, options?: CallOptions): Promise<DeleteRangeResponse> {
    checkDeleteRangeRequest(request);
    const turn = reserve(this.#bytesOf({ case: 'requestDeleteRange', requestDeleteRange: request }, options), options);
    if (turn !== undefined) await turn;
    const { response } = await this.#outcomeOf({ case: 'deleteRange', deleteRange: request }, 'deleteRange', options);
    return { ...response, header: this.#header(response.header) };
  }

  async txn(request: TxnRequest, options?: CallOptions): Promise<TxnResponse> {
    checkTxnRequest(request, this.#member.config.maxTxnOps);
    const reservedBytes = this.#bytesOf({ case: 'requestTxn', requestTxn: request }, options);
    const turn = reserve(reservedBytes, options);
    if (turn !== undefined) await turn;
    if (isReadOnlyTxn(request)) return this.#readTxn(request, reservedBytes, options);
    const { response } = await this.#outcomeOf({ case: 'txn', txn: request }, 'txn', options);
    return { ...response, header: this.#header(response.header) };
  }

  async compact(request: CompactionRequest, options?: CallOptions): Promise<CompactionResponse> {
    const { response } = await this.#outcomeOf({ case: 'compaction', compaction: request }, 'compact', options);
    if (request.physical) {
      // No server timeout applies, because a large compaction is slow. Source: etcd v3_server.go, Compact.
      const { clock } = this.#member.io;
      const callers = deadlineOf(clock, options, Number.POSITIVE_INFINITY);
      await withDeadline(clock, callers, this.#member.compactedPhysically());
    }
    return { header: this.#header(response.header) };
  }

  watch(options?: { readonly requireLeader?: boolean; readonly credentials?: CallCredentials }): WatchStream {
    const { requireLeader = false, credentials } = options ?? {};
    return new LocalWatchStream(this.#member, {
      requireLeader,
      access: this.#access,
      ...(credentials !== undefined && { credentials }),
    });
  }

  async leaseGrant(request: LeaseGrantRequest, options?: CallOptions): Promise<LeaseGrantResponse> {
    const { times, io } = this.#member;
    const chosen = request.ID === 0n ? positiveId(io.random.bytes(8)) : request.ID;
    const leaseGrant = { ID: chosen, TTL: Math.max(request.TTL, times.minLeaseSeconds) };
    const { response } = await this.#outcomeOf({ case: 'leaseGrant', leaseGrant }, 'leaseGrant', options);
    return { ...response, header: this.#header(response.header) };
  }

  async leaseRevoke(request: LeaseRevokeRequest, options?: CallOptions): Promise<LeaseRevokeResponse> {
    const { response } = await this.#outcomeOf({ case: 'leaseRevoke', leaseRevoke: request }, 'leaseRevoke', options);
    return { header: this.#header(response.header) };
  }

  async leaseKeepAlive(id: bigint, options?: CallOptions): Promise<LeaseKeepAliveResponse> {
    this.#assertVoter();
    if (!this.#access.isOwn && this.#member.machine.auth.enabled) await this.#mayRenew(id, options);
    const header = this.#member.header(); // taken before the renewal, as in etcd
    const renewed = await this.#askLessor(options, {
      etcd: (etcd, call) => etcd.leaseKeepAlive(id, call),
      own: (deadline) => this.#member.leases.keepAlive(id, deadline),
    });
    return { header, ID: renewed.ID, TTL: renewed.TTL };
  }

  async leaseTimeToLive(request: LeaseTimeToLiveRequest, options?: CallOptions): Promise<LeaseTimeToLiveResponse> {
    this.#assertVoter();
    await this.#demand(checkAuthenticated, options);
    const left = await this.#askLessor(options, {
      etcd: (etcd, call) => etcd.leaseTimeToLive(request, call),
      own: (deadline) => this.#member.leases.timeToLive(request, deadline),
    });
    if (left.keys.length > 0) await this.#demand((rights) => checkEach(rights, 'read', left.keys), options);
    return { ...left, header: this.#member.header() };
  }

  async leaseLeases(options?: CallOptions): Promise<LeaseLeasesResponse> {
    await this.#barrier(options);
    const caller = await this.#access.identify(options);
    await options?.memory?.reserve(
      'responses',
      Math.ceil(MEMORY_LIMITS.leaseListShare * this.#member.machine.memory().leases),
    );
    const { machine } = this.#member;
    this.#assertMay(caller, (rights) => checkAuthenticated(rights) ?? checkAllLeases(rights, machine));
    const leases = await this.#askLessor(options, {
      etcd: async (etcd, call) => (await etcd.leaseLeases(call)).leases,
      own: async () => this.#member.machine.leaseIds().map((ID) => ({ ID })),
    });
    return { header: this.#member.header(), leases };
  }

  memberList: ClusterClient['memberList'] = async (request, options) => {
    await this.#demand(checkAuthenticated, options);
    return this.#cluster.memberList(request, options);
  };
  memberAdd: ClusterClient['memberAdd'] = async (request, options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.memberAdd(request, options);
  };
  memberRemove: ClusterClient['memberRemove'] = async (request, options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.memberRemove(request, options);
  };
  memberUpdate: ClusterClient['memberUpdate'] = async (request, options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.memberUpdate(request, options);
  };
  memberPromote: ClusterClient['memberPromote'] = async (request, options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.memberPromote(request, options);
  };
  moveLeader: ClusterClient['moveLeader'] = async (request, options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.moveLeader(request, options);
  };
  alarm: ClusterClient['alarm'] = async (request, options) => {
    await this.#demand(request.action === AlarmAction.GET ? checkAuthenticated : checkRoot, options);
    return this.#cluster.alarm(request, options);
  };
  defragment: ClusterClient['defragment'] = async (options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.defragment();
  };
  downgrade: ClusterClient['downgrade'] = async (request, options) => {
    await this.#demand(checkRoot, options);
    return this.#cluster.downgrade(request);
  };

  async status(options?: CallOptions): Promise<StatusResponse> {
    const member = this.#member;
    member.assertRunning();
    await this.#demand(checkAuthenticated, options);
    const size = await withDeadline(member.io.clock, member.deadline(options), member.replica.writer.size());
    const { leader, term, commit, applied } = member.raftStatus();
    // Another member's fencing alarm is no reason for clients to avoid this member.
    const isOurs = (active: ActiveAlarm): boolean => !isFenced(active) || active.memberID === member.id;
    return {
      header: member.header(),
      version: member.config.serverVersion,
      dbSize: size.totalBytes,
      dbSizeInUse: size.liveBytes,
      dbSizeQuota: member.config.quotaBytes ?? 0,
      dataBytes: member.machine.size().usedBytes,
      dataLimitBytes: member.dataLimitBytes,
      leader,
      raftTerm: term,
      raftIndex: commit,
      raftAppliedIndex: applied,
      errors: [
        ...(leader === 0n ? ['etcdserver: no leader'] : []),
        ...member.machine.alarms(AlarmType.NONE).filter(isOurs).map(alarmText),
        ...(member.shortage === undefined ? [] : [formatShortage(member.shortage)]),
        ...(member.fitness.clockFault === undefined ? [] : [WRONG_CLOCK]),
        ...(member.fitness.hasWrongDate ? [WRONG_DATE] : []),
      ],
      isLearner: member.isLearner,
      downgradeInfo: { enabled: false, targetVersion: '' },
      storageVersion: member.config.serverVersion.replace(/^(\d+\.\d+)\..*$/, '$1.0'),
    };
  }

  async hashKv(request: { readonly revision: number }, options?: CallOptions): Promise<HashKVResponse> {
    const member = this.#member;
    member.assertRunning();
    await this.#demand(checkRoot, options);
    return withDeadline(member.io.clock, member.deadline(options), member.hashKv(request.revision));
  }

  async hash(options?: CallOptions): Promise<HashResponse> {
    await this.#demand(checkRoot, options);
    return { header: this.#member.header(), hash: await this.#snapshots.hash(options) };
  }

  async *snapshot(options?: CallOptions): AsyncGenerator<SnapshotResponse, void> {
    await this.#demand(checkRoot, options);
    if (!this.#member.isFounded) await this.#member.untilFounded(this.#member.deadline(options));
    yield* this.#snapshots.stream(options);
  }

  /** Does nothing. Closing the client does not stop the member. */
  async close(): Promise<void> {}

  async #readTxn(request: TxnRequest, reservedBytes: number, options?: CallOptions): Promise<TxnResponse> {
    if (!isSerializableTxn(request)) await this.#barrier(options);
    else if (!this.#member.isFounded) await this.#member.untilFounded(this.#member.deadline(options));
    const caller = await this.#access.identify(options);
    const plan = (machine: Machine): TxnPlan => {
      this.#member.assertServing();
      const leases = { get: (id: bigint) => machine.lease(id) };
      this.#assertMay(caller, (rights) => checkTxn(rights, leases, request));
      return machine.readTxn(request);
    };
    const { response } = await this.#read<Extract<TxnPlan, { type: 'ready' }>>({ plan, reservedBytes }, options);
    return { ...response, header: this.#header(response.header) };
  }

  async #outcomeOf<T extends Outcome['type']>(
    body: ForwardedBody,
    expected: T,
    options: CallOptions | undefined,
  ): Promise<Extract<Outcome, { type: T }>> {
    return (await this.#propose(body, expected, options)).outcome;
  }

  /** Proposes a command. It may throw synchronously as well as reject. */
  #propose<T extends Outcome['type']>(
    body: ForwardedBody,
    expected: T,
    options: CallOptions | undefined,
  ): Promise<Accepted<T>> {
    this.#assertVoter();
    this.#member.assertServing();
    if (this.#member.upstream.mayDecide) return this.#access.forward(body, expected, options);
    return this.#access.propose(body, expected, options);
  }

  #assertMay(caller: Identity | undefined, check: RightsCheck): void {
    const refusal = this.#access.refusal(caller, check);
    if (refusal !== undefined) throw refusal;
  }

  /** Authorizes a call that does not read this member's state in a single turn. */
  async #demand(check: RightsCheck, options: CallOptions | undefined): Promise<void> {
    this.#assertMay(await this.#access.identify(options), check);
  }

  /** Authorizes a renewal. It keeps the lease's keys alive, so it requires write access to them. */
  async #mayRenew(id: bigint, options: CallOptions | undefined): Promise<void> {
    await this.#barrier(options); // the lease's keys must be up to date
    const leases = { get: () => this.#member.machine.lease(id) };
    await this.#demand((rights) => checkAuthenticated(rights) ?? checkLeaseKeys(rights, 'write', leases, id), options);
  }

  #barrier(options: CallOptions | undefined): Promise<void> {
    this.#assertVoter();
    const { upstream } = this.#member;
    const deadline = this.#member.deadline(options);
    return upstream.mayDecide ? upstream.barrier(deadline) : this.#member.readBarrier(deadline);
  }

  /** Answers a call about leases, which etcd keeps until a takeover has switched. */
  #askLessor<T>(
    options: CallOptions | undefined,
    ask: {
      readonly etcd: (etcd: KvClient, options: CallOptions) => Promise<T>;
      readonly own: (deadline: Deadline) => Promise<T>;
    },
  ): Promise<T> {
    const { upstream } = this.#member;
    const deadline = this.#member.deadline(options);
    if (!upstream.mayDecide) return ask.own(deadline);
    return upstream.read(deadline, ask.etcd).then((answer) => answer ?? ask.own(deadline));
  }

  #read<T extends { readonly type: 'ready' }>(
    { plan, reservedBytes = 0 }: PlannedRead<T>,
    options: CallOptions | undefined,
  ): T | Promise<T> {
    const member = this.#member;
    const read = runRead(member, { plan, reservedBytes, memory: options?.memory });
    return read instanceof Promise ? withDeadline(member.io.clock, member.deadline(options), read) : read;
  }

  /** Returns the memory of an operation and its response, if the caller counts it. */
  #bytesOf(request: RequestOp['request'], options: CallOptions | undefined): number {
    return options?.memory === undefined ? 0 : this.#member.machine.responseBytes({ request });
  }

  #header(header: ResponseHeader | undefined): ResponseHeader {
    return this.#member.header(header?.revision);
  }

  /** Throws on a learner, which serves only serializable reads. Source: etcd, isRPCSupportedForLearner. */
  #assertVoter(): void {
    if (this.#member.isLearner && !this.#isHealthCheck) throw new StoreError('LEARNER_UNSUPPORTED');
  }
}

/** Claims the memory of a response. See MemoryClaim.reserve. */
function reserve(bytes: number, options: CallOptions | undefined): Promise<void> | undefined {
  return bytes === 0 ? undefined : options?.memory?.reserve('responses', bytes);
}

/** Formats an alarm as etcd's Status does: in protobuf text format, including the trailing space. */
function alarmText(active: ActiveAlarm): string {
  return `memberID:${active.memberID} alarm:${alarmName(active)} `;
}

/** Requires read access to the keys of all leases. As in etcd, a user without it cannot list leases at all. */
function checkAllLeases(rights: Rights, machine: Member['machine']): StoreError | undefined {
  if (!rights.auth.enabled || checkRoot(rights) === undefined) return undefined;
  for (const id of machine.leaseIds()) {
    const error = checkEach(rights, 'read', machine.lease(id)?.keys ?? []);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** Returns a lease id like etcd's: 63 bits and non-zero. */
function positiveId(bytes: Uint8Array): bigint {
  let id = 0n;
  for (const byte of bytes) id = (id << 8n) | BigInt(byte);
  return BigInt.asUintN(63, id) || 1n;
}
