import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { MemberAddResponse } from '../../proto/gen/etcd.ts';
import { MASTER_LIMITS } from '../master/state/limits.ts';

/** A client that uses any member of a cluster, and the clock of its retries. */
export interface ClusterAccess {
  readonly cluster: KvClient;
  readonly clock: Clock;
}

interface RetryOptions {
  /** Default: every store error. */
  readonly isTransient?: (error: StoreError) => boolean;
  readonly timeoutMs?: number;
}

const CALL = { timeoutMs: MASTER_LIMITS.callMs };

/** The store changes its members only after the voters have been connected for some time. */
const WHILE_UNHEALTHY: RetryOptions = { isTransient: ({ code }) => code === 'UNHEALTHY' };

/** Adds a learner. Errors: StoreError, after which it may have been added. */
export function addLearner({ cluster, clock }: ClusterAccess, peerUrl: string): Promise<MemberAddResponse> {
  return retry(clock, () => cluster.memberAdd({ peerURLs: [peerUrl], isLearner: true }, CALL), WHILE_UNHEALTHY);
}

/** Promotes a learner once it has caught up, unless it is a voter already. Errors: StoreError. */
export async function promoteLearner(
  access: ClusterAccess & Pick<RetryOptions, 'timeoutMs'>,
  ID: bigint,
): Promise<void> {
  const { cluster, clock, timeoutMs = MASTER_LIMITS.reachMs } = access;
  const isTransient = ({ code }: StoreError): boolean => code !== 'MEMBER_NOT_FOUND' && !code.startsWith('AUTH_');
  await retry(clock, () => cluster.memberPromote({ ID }, CALL).catch(ignore('NOT_LEARNER')), {
    isTransient,
    timeoutMs,
  });
}

/** Removes a member, unless it has been removed already. Errors: StoreError. */
export async function removeById({ cluster, clock }: ClusterAccess, ID: bigint): Promise<void> {
  await retry(clock, () => cluster.memberRemove({ ID }, CALL).catch(ignore('MEMBER_NOT_FOUND')), WHILE_UNHEALTHY);
}

/** Repeats a step for a bounded time while it fails with a transient store error. Errors: the step's last one. */
export async function retry<T>(clock: Clock, step: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  const { isTransient = () => true, timeoutMs = MASTER_LIMITS.reachMs } = options;
  for (const untilMs = clock.nowMs() + timeoutMs; ; await sleep(clock, MASTER_LIMITS.retryMs)) {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof StoreError && isTransient(error)) || clock.nowMs() > untilMs) throw error;
    }
  }
}

const ignore =
  (code: StoreErrorCode) =>
  (error: unknown): void => {
    if (!(error instanceof StoreError && error.code === code)) throw error;
  };
