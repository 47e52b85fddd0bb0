/** The steps that one command takes for the whole cluster. Each can be repeated after an interruption. */

import { pagesUnder } from '../../../apiserver/store/pages.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../host/limits.ts';
import { hostOf } from '../../host/url.ts';
import { pending, storeRetries, waitFor } from '../../host/wait.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import {
  checkRollout,
  describeAwaited,
  type RolloutIo,
  readClusterWhen,
  retryRollout,
  storeTarget,
} from '../rollout/command.ts';
import { ADOPTION, type Confirmation, isOnEtcd, readProgress, type Step, writeStep } from '../state/adoption.ts';
import { type ClusterState, readCluster } from '../state/cluster.ts';

/** The store's half of an adoption. */
export interface Takeover {
  readonly storePrefix: string;
  isSwitched(): Promise<boolean>;
  /** Returns the members of a stacked etcd. */
  listEtcdMembers(): Promise<readonly Member[]>;
  switchStores(): Promise<unknown>;
}

/** Makes the members the store, or starts the API servers again after an export. Errors: ExitError, StoreError. */
export async function finishAdoption(io: RolloutIo, takeover: Takeover): Promise<void> {
  let state = await readCluster(io.kv);
  const { adoption: step } = state;
  if (step === undefined) throw createFailure('this cluster has no adoption to finish');
  if (isOnEtcd(step) && !(await takeover.isSwitched())) {
    if (step.stage === 'abandoned')
      throw createFailure('the adoption was abandoned; run keelson adopt --abandon on each master');
    await checkRollout(io, 'adoption');
    await assertAllAdopted(io.kv, takeover, reportsIn(await waitForMasters(io, ADOPTION.revisionIn(state.records))));
    await assertNoIdentity(io, takeover.storePrefix);
    io.print('switching from etcd to the masters');
    await takeover.switchStores();
    state = await waitFor(storeRetries(io.clock), () => readCluster(io.kv));
  }
  // No master may be able to go back to the snapshot when the first one accepts writes again.
  if (step.stage === 'stopped') state = await beginSteps(io, { stage: 'stopped' });
  await nextStep(io, { stage: 'adopted' }, state);
}

/** Stops all API servers, and calls `save`, which returns the snapshot's SHA-256. Errors: ExitError, StoreError. */
export async function exportStore(io: RolloutIo, save: () => Promise<string>): Promise<void> {
  const { step } = await readProgress(io.kv);
  if (step === undefined || isOnEtcd(step))
    throw createFailure('the adoption is not finished; use keelson adopt --abandon');
  const state = await beginSteps(
    io,
    { stage: 'stopped' },
    'stopping the API servers; keelson adopt --finish starts them again',
  );
  const etcdPeers = reportsIn(state)
    .flatMap(({ etcdPeer }) => etcdPeer ?? [])
    .join();
  const exported = { sha256: await save(), revision: ADOPTION.revisionIn(state.records), etcdPeers };
  await nextStep(io, { stage: 'stopped', exported }, state);
}

/** Waits for a join or rollout that comes first, but does not replace the step of another `keelson adopt`. */
async function beginSteps(io: RolloutIo, step: Step, notice?: string): Promise<ClusterState> {
  let seen: number | undefined;
  const revision = await retryRollout(async () => {
    const state = await checkRollout(io, 'adoption');
    if (seen === undefined && notice !== undefined) io.print(notice);
    seen ??= ADOPTION.revisionIn(state.records);
    if (seen !== ADOPTION.revisionIn(state.records)) throw createRaceError();
    return storeTarget(io.kv, state, { kind: 'adoption', writes: [ADOPTION.put(step)] });
  });
  return waitForMasters(io, revision);
}

const createRaceError = (): Error => createFailure('another command has run at the same time; check its result');

/**
 * Stores the next step, and waits for the masters. It needs no check, because no other rollout can have begun since the
 * previous step.
 */
const nextStep = async (io: RolloutIo, step: Step, { records }: ClusterState): Promise<ClusterState> =>
  waitForMasters(io, await writeStep(io.kv, step, ADOPTION.revisionIn(records)));

/** Waits until all masters have taken the step of `revision`, which is undefined if another write came first. */
const waitForMasters = (io: RolloutIo, revision: number | undefined): Promise<ClusterState> =>
  readClusterWhen(
    { ...io, print: () => undefined },
    {
      findAwaited: (state) => {
        if (ADOPTION.revisionIn(state.records) === revision) return describeAwaited(state, 'adoption');
        throw createRaceError();
      },
      explain: (awaited) => `gave up ${awaited}; see the log there, and run this command again`,
    },
  );

const reportsIn = ({ masters }: ClusterState): readonly Confirmation[] =>
  masters.flatMap(({ adoption }) => adoption ?? []);

/**
 * Fails if a kube-apiserver or a member of etcd is on a machine without a master. Such a kube-apiserver would serve the
 * fenced etcd, whose data no longer changes.
 */
async function assertAllAdopted(kv: KvClient, takeover: Takeover, masters: readonly Confirmation[]): Promise<void> {
  const prefix = `${takeover.storePrefix}/masterleases/`;
  const serving: string[] = [];
  for await (const { values } of pagesUnder(kv, prefix, { keysOnly: true }))
    serving.push(...values.map(({ key }) => key.slice(prefix.length)));
  const left = new Set([
    ...serving.filter((address) => !masters.some(({ apiUrl }) => hostOf(apiUrl) === address)),
    ...(await takeover.listEtcdMembers())
      .filter(({ name }) => !masters.some(({ etcdPeer }) => etcdPeer?.startsWith(`${name}=`)))
      .flatMap(({ peerURLs }) => peerURLs.map(hostOf)),
  ]);
  if (left.size > 0)
    throw createFailure(
      `not adopted yet: ${[...left].join(', ')}; run keelson server --adopt there, or remove a lost machine from etcd. Nothing was done`,
    );
}

/**
 * Finds a kube-apiserver that keeps no endpoint by its identity Lease, which masters do not renew yet. A stopped one's
 * Lease stays for an hour, so only a renewal counts. Errors: ExitError, StoreError.
 */
export async function assertNoIdentity(
  { kv, clock, print }: Pick<RolloutIo, 'kv' | 'clock' | 'print'>,
  storePrefix: string,
): Promise<void> {
  const namespace = `${storePrefix}/leases/kube-system/`;
  const readLeases = async (): Promise<ReadonlyMap<string, number>> => {
    const revisions = new Map<string, number>();
    for await (const { values } of pagesUnder(kv, `${namespace}apiserver-`, { keysOnly: true }, CALL))
      for (const { key, modRevision } of values) revisions.set(key.slice(namespace.length), modRevision);
    return new Map([...revisions].filter(([name]) => IDENTITY.test(name)));
  };
  const before = await readLeases();
  if (before.size === 0) return;
  print(`checking for ${ADOPT_LIMITS.identityMs / 1000} s that no kube-apiserver runs`);
  const renewed = await waitFor(
    { clock, timeoutMs: ADOPT_LIMITS.identityMs, onTimeout: () => undefined },
    async () => [...(await readLeases())].find(([name, revision]) => before.get(name) !== revision)?.[0] ?? pending(),
  );
  if (renewed !== undefined)
    throw createFailure(
      `a kube-apiserver is not adopted yet; its machine is in the labels of the Lease kube-system/${renewed}. Nothing was done`,
    );
}

/** The name has a hash of the host name. Source: Kubernetes apiserver pkg/server/config.go, NewConfig. */
const IDENTITY = /^apiserver-[a-z2-7]{26}$/;
