import { StoreError } from '../base/store-error.ts';
import { currentHeader } from '../etcd-client/current-header.ts';
import { connectGrpcClient, type GrpcClient, type KvClientOptions } from '../etcd-client/grpc-client.ts';
import { nodeClock } from '../io/node/clock.ts';
import { sleep } from '../io/timers.ts';
import { EMPTY_TAKEOVER_ROW, TakeoverPhase, TakeoverService } from '../proto/gen/command.ts';
import { AlarmType } from '../proto/gen/etcd.ts';
import { closeEtcd, connectEtcd, findObstacles } from './etcd.ts';
import { listAlarms, raiseFence } from './fence.ts';
import { TAKEOVER_LIMITS } from './limits.ts';

/** The names of the values of TakeoverPhase. */
const PHASES = ['none', 'verifying', 'following', 'switching', 'switched', 'abandoned', 'failed'] as const;

/** The member id of the alarm that freezes the members. */
const FREEZE_ID = 1n;

/** The state of a takeover. */
export interface TakeoverStatus {
  readonly phase: (typeof PHASES)[number];
  /** The members' current revision. */
  readonly revision: number;
  /** Why the members last had to start verifying again, or failed; otherwise empty. */
  readonly problem: string;
  /** Set by `inspectTakeover` while `freezeMembers` makes the members reject writes. */
  readonly isFrozen?: true;
}

/** Returns the reasons why an etcd cannot be taken over. It changes nothing. */
export function checkEtcd(options: KvClientOptions): Promise<string[]> {
  const etcd = connectEtcd(options);
  return findObstacles(etcd).finally(() => closeEtcd(etcd));
}

/** Returns the current state. Errors: StoreError. */
export function takeoverStatus(members: KvClientOptions): Promise<TakeoverStatus> {
  const kv = connectGrpcClient(members);
  return request(kv, TakeoverPhase.NONE).finally(() => kv.close());
}

/** Like `takeoverStatus`, and also reports a freeze. */
export async function inspectTakeover(members: KvClientOptions): Promise<TakeoverStatus> {
  const status = await takeoverStatus(members);
  if (status.phase !== 'switched') return status;
  const kv = connectGrpcClient(members);
  const alarms = await listAlarms(kv, { timeoutMs: TAKEOVER_LIMITS.requestMs }).finally(() => kv.close());
  const isFrozen = alarms.some(({ alarm, memberID }) => alarm === AlarmType.CORRUPT && memberID === FREEZE_ID);
  return isFrozen ? { ...status, isFrozen } : status;
}

/** Waits until the copy is verified, and switches to it. It can be repeated at any time. Errors: StoreError. */
export function switchTakeover(
  members: KvClientOptions,
  { timeoutMs = TAKEOVER_LIMITS.commandMs }: { readonly timeoutMs?: number } = {},
): Promise<TakeoverStatus> {
  const kv = connectGrpcClient(members);
  return switchBefore(kv, nodeClock.nowMs() + timeoutMs).finally(() => kv.close());
}

/** Rules out the switch for good, and lifts the fence. Errors: StoreError, also if the members have switched. */
export async function abandonTakeover(members: KvClientOptions): Promise<TakeoverStatus> {
  const kv = connectGrpcClient(members);
  const status = await request(kv, TakeoverPhase.ABANDONED).finally(() => kv.close());
  if (status.phase === 'abandoned' || status.phase === 'failed') return status;
  throw new StoreError('UNKNOWN', `cannot abandon: ${describeTakeover(status)}`);
}

/**
 * Fences the members for the way back, and returns their last revision, which a snapshot from any of the endpoints then
 * has. Disarming the alarm undoes it. Errors: StoreError.
 */
export async function freezeMembers(members: KvClientOptions): Promise<number> {
  const status = await takeoverStatus(members);
  if (status.phase !== 'switched')
    throw new StoreError(
      'UNKNOWN',
      `cannot freeze: ${describeTakeover(status)}; only members that have switched can be frozen`,
    );
  const store = connectEtcd(members);
  const call = { timeoutMs: TAKEOVER_LIMITS.requestMs };
  try {
    await raiseFence(store.cluster, FREEZE_ID, call);
    const [header] = await Promise.all(store.members.map((kv) => currentHeader(kv, call)));
    return header?.revision ?? 0;
  } finally {
    await closeEtcd(store);
  }
}

/** Explains a state in one line. */
export function describeTakeover({ phase, problem, isFrozen }: TakeoverStatus): string {
  if (isFrozen) return 'the members are frozen, and reject all writes: save a snapshot, or run etcdctl alarm disarm';
  return MEANINGS[phase] + (problem === '' ? '' : ` (last problem: ${problem})`);
}

const MEANINGS: Readonly<Record<TakeoverStatus['phase'], string>> = {
  none: 'this store was not founded with --takeover-endpoints',
  verifying: 'etcd decides all writes, and the copy is not verified yet',
  following: 'etcd decides all writes, and the copy is ready for the switch',
  switching: 'the switch is in progress',
  switched: "the members decide all writes, and etcd's data is outdated: stop etcd",
  abandoned: 'the takeover is abandoned: move the clients back to etcd, then stop the members',
  failed: "the copy cannot continue, and etcd has all writes: delete the members' data and start again",
};

async function switchBefore(kv: GrpcClient, untilMs: number): Promise<TakeoverStatus> {
  for (let attempts = 0; ; await sleep(nodeClock, TAKEOVER_LIMITS.pollMs)) {
    const status = await request(kv, TakeoverPhase.NONE);
    const { phase } = status;
    if (phase === 'switched') return status;
    const isSpent = phase === 'following' && attempts === TAKEOVER_LIMITS.switchAttempts;
    if (isSpent || nodeClock.nowMs() >= untilMs || ['none', 'abandoned', 'failed'].includes(phase))
      throw new StoreError('UNKNOWN', `not switched: ${describeTakeover(status)}`);
    if (phase !== 'following') continue;
    // The writes that the last attempt held go first.
    if (attempts++ > 0) await sleep(nodeClock, TAKEOVER_LIMITS.probeMs);
    await request(kv, TakeoverPhase.SWITCHING);
  }
}

async function request(kv: GrpcClient, phase: number): Promise<TakeoverStatus> {
  const options = { timeoutMs: TAKEOVER_LIMITS.requestMs, attemptTimeoutMs: TAKEOVER_LIMITS.callMs };
  try {
    const { state = EMPTY_TAKEOVER_ROW, revision } = await kv.call(TakeoverService.Request, { phase }, options);
    return { phase: PHASES[state.phase] ?? 'none', revision, problem: state.problem };
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'UNIMPLEMENTED') throw error;
    throw new StoreError(
      'UNKNOWN',
      "the endpoints do not support takeovers: give those of Keelson's members with --endpoints",
    );
  }
}
