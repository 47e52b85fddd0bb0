/** The steps that one command takes for the whole cluster. Each can be repeated after an interruption. */
import { pagesUnder } from '../../../apiserver/store/pages.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { retry } from '../../membership/changes.ts';
import { CALL, createFailure } from '../../membership/steps.ts';
import { type Confirmation, isOnEtcd, readProgress, type Step, writeStep } from '../state/adoption.ts';
import { hostOf } from '../state/derived-settings.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { ADOPT_LIMITS } from './limits.ts';

/** The cluster as a command reaches it. */
export interface StepIo {
  readonly kv: KvClient;
  readonly clock: Clock;
  readonly responds: (clientUrls: readonly string[]) => Promise<boolean>;
  readonly say: (line: string) => void;
}

/** The store's half of an adoption. */
export interface Takeover {
  readonly storePrefix: string;
  isSwitched(): Promise<boolean>;
  /** Returns the members of a stacked etcd. */
  listEtcdMembers(): Promise<readonly Member[]>;
  switchStores(): Promise<unknown>;
}

/** Makes the members the store, or starts the API servers again after an export. Errors: ExitError, StoreError. */
export async function finishAdoption(io: StepIo, takeover: Takeover): Promise<void> {
  let { step, revision } = await readProgress(io.kv);
  if (step === undefined) throw createFailure('this cluster has no adoption to finish');
  if (isOnEtcd(step) && !(await takeover.isSwitched())) {
    if (step.stage === 'abandoned')
      throw createFailure('the adoption was abandoned; run keelson adopt --abandon on each master');
    await assertAllRespond(io);
    await assertAllAdopted(io.kv, takeover, await waitForMasters(io, revision));
    await assertNoIdentity(io, takeover.storePrefix);
    io.say('switching from etcd to the masters');
    await takeover.switchStores();
  }
  if (step.stage === 'stopped') {
    await assertAllRespond(io);
    // No master may be able to go back to the snapshot when the first one accepts writes again.
    ({ revision } = await takeStep(io, { stage: 'stopped' }, revision));
  }
  await takeStep(io, { stage: 'adopted' }, revision);
}

/** Stops all API servers, and calls `save`, which returns the snapshot's SHA-256. Errors: ExitError, StoreError. */
export async function exportStore(io: StepIo, save: () => Promise<string>): Promise<void> {
  const before = await readProgress(io.kv);
  if (before.step === undefined || isOnEtcd(before.step))
    throw createFailure('the adoption is not finished; use keelson adopt --abandon');
  await assertAllRespond(io);
  io.say('stopping the API servers; keelson adopt --finish starts them again');
  const { revision, reports } = await takeStep(io, { stage: 'stopped' }, before.revision);
  const etcdPeers = reports.flatMap(({ etcdPeer }) => etcdPeer ?? []).join();
  await takeStep(io, { stage: 'stopped', exported: { sha256: await save(), revision, etcdPeers } }, revision);
}

async function takeStep(
  io: StepIo,
  step: Step,
  after: number,
): Promise<{ readonly revision: number; readonly reports: readonly Confirmation[] }> {
  const revision = await writeStep(io.kv, step, after);
  if (revision === undefined) throw createFailure(CONCURRENT);
  return { revision, reports: await waitForMasters(io, revision) };
}

const CONCURRENT = 'another keelson adopt has run at the same time; check its result';

/** Returns the reports of all members, once each has taken the step of `revision`. */
async function waitForMasters({ kv, clock }: StepIo, revision: number): Promise<readonly Confirmation[]> {
  for (const untilMs = clock.nowMs() + ADOPT_LIMITS.stepMs; ; await sleep(clock, MASTER_LIMITS.retryMs)) {
    const [progress, members] = await retry(clock, () => Promise.all([readProgress(kv), listMembers(kv)]));
    if (progress.revision !== revision) throw createFailure(CONCURRENT);
    const reportOf = ({ peerURLs }: Member): Confirmation | undefined =>
      progress.reports.find((report) => peerURLs.includes(report.peerUrl) && report.revision === revision);
    const awaited = members.filter((member) => reportOf(member) === undefined).map(({ name }) => name);
    if (awaited.length === 0) return members.flatMap((member) => reportOf(member) ?? []);
    if (clock.nowMs() > untilMs)
      throw createFailure(`no confirmation from ${awaited.join(', ')}; see the log there, and run this command again`);
  }
}

const listMembers = async (kv: KvClient): Promise<readonly Member[]> =>
  (await kv.memberList({ linearizable: true }, CALL)).members;

async function assertAllRespond({ kv, responds }: StepIo): Promise<void> {
  for (const { name, clientURLs } of await listMembers(kv)) {
    if (clientURLs.length === 0) throw createFailure('a master is still joining. Nothing was done');
    if (!(await responds(clientURLs)))
      throw createFailure(
        `the master ${name} does not respond; start it, or if it is lost, run keelson cluster remove ${name}. Nothing was done`,
      );
  }
}

/** A kube-apiserver that is left would serve the fenced etcd, whose data no longer changes. */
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
 * Finds a kube-apiserver that keeps no endpoint by its identity Lease, which masters do not have. A stopped one's Lease
 * stays for an hour, so only a renewal counts. Errors: ExitError, StoreError.
 */
export async function assertNoIdentity(
  { kv, clock, say }: Omit<StepIo, 'responds'>,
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
  say(`checking for ${ADOPT_LIMITS.identityMs / 1000} s that no kube-apiserver runs`);
  for (const untilMs = clock.nowMs() + ADOPT_LIMITS.identityMs; clock.nowMs() < untilMs; ) {
    await sleep(clock, MASTER_LIMITS.retryMs);
    const [renewed] = [...(await readLeases())].find(([name, revision]) => before.get(name) !== revision) ?? [];
    if (renewed !== undefined)
      throw createFailure(
        `a kube-apiserver is not adopted yet; its machine is in the labels of the Lease kube-system/${renewed}. Nothing was done`,
      );
  }
}

/** The name has a hash of the host name. Source: Kubernetes apiserver pkg/server/config.go, NewConfig. */
const IDENTITY = /^apiserver-[a-z2-7]{26}$/;
