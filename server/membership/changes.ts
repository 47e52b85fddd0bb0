import { StoreError, type StoreErrorCode } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { MemberAddResponse } from '../../proto/gen/etcd.ts';
import { CALL, HOST_LIMITS } from '../host/limits.ts';
import { storeRetries, type Wait, waitFor } from '../host/wait.ts';

/** A client that uses any member of a cluster, and the clock of its retries. */
export interface ClusterAccess<Call extends keyof KvClient = keyof KvClient> {
  readonly cluster: Pick<KvClient, Call>;
  readonly clock: Clock;
}

/** Returns a wait for a change of the members, which the store accepts only after the voters have been connected for some time. */
const whileUnhealthy = (clock: Clock): Wait => storeRetries(clock, (code) => code === 'UNHEALTHY');

/** Adds a learner. Errors: StoreError, after which it may have been added. */
export function addLearner(
  { cluster, clock }: ClusterAccess<'memberAdd'>,
  peerUrl: string,
): Promise<MemberAddResponse> {
  return waitFor(whileUnhealthy(clock), () => cluster.memberAdd({ peerURLs: [peerUrl], isLearner: true }, CALL));
}

/** Promotes a learner once it has caught up, unless it is a voter already. Errors: StoreError. */
export async function promoteLearner(
  access: ClusterAccess<'memberPromote'> & { readonly timeoutMs?: number },
  ID: bigint,
): Promise<void> {
  const { cluster, clock, timeoutMs = HOST_LIMITS.reachMs } = access;
  const retries = storeRetries(clock, (code) => code !== 'MEMBER_NOT_FOUND' && !code.startsWith('AUTH_'));
  await waitFor({ ...retries, timeoutMs }, () => cluster.memberPromote({ ID }, CALL).catch(ignore('NOT_LEARNER')));
}

/** Removes a member, unless it has been removed already. Errors: StoreError. */
export async function removeById({ cluster, clock }: ClusterAccess<'memberRemove'>, ID: bigint): Promise<void> {
  await waitFor(whileUnhealthy(clock), () => cluster.memberRemove({ ID }, CALL).catch(ignore('MEMBER_NOT_FOUND')));
}

const ignore =
  (code: StoreErrorCode) =>
  (error: unknown): void => {
    if (!(error instanceof StoreError && error.code === code)) throw error;
  };
