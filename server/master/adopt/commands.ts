/** `keelson adopt --finish`, `--abandon`, `--export` and `--revert`. Errors of all: UsageError, ExitError. */

import { dirname } from 'node:path';
import { shell } from '../../../base/shell-word.ts';
import { StoreError } from '../../../base/store-error.ts';
import { requireConsent } from '../../../config/consent.ts';
import { createFailure, ExitError, UsageError } from '../../../config/usage-error.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { abandonTakeover, switchTakeover, takeoverStatus } from '../../../takeover/control.ts';
import { consentOn } from '../../host/consent.ts';
import { CALL } from '../../host/limits.ts';
import { using } from '../../host/wait.ts';
import { ADOPT_LIMITS } from '../../kubeadm/limits.ts';
import { ACTIVE, COMPONENTS, moveManifests } from '../../kubeadm/manifests.ts';
import { findLosses, withOlderRevisions } from '../../kubeadm/older-release.ts';
import { removeMember } from '../../membership/remove.ts';
import { explainErrors } from '../../process/explain.ts';
import { type RolloutIo, withRolloutIo } from '../rollout/command.ts';
import { ADOPTION_REPORTS, isOnEtcd, readProgress, writeStep } from '../state/adoption.ts';
import { runAudited } from '../state/audit/queue.ts';
import {
  type KubeadmRecord,
  type MasterMachine,
  type MasterRecord,
  requireRecord,
  storeAccess,
} from '../state/directory.ts';
import { registrationOf } from '../state/registration.ts';
import { commit } from '../state/store.ts';
import { etcdAccess } from './kubeadm.ts';
import { isRetired, retire } from './local.ts';
import { exportStore, finishAdoption } from './steps.ts';
import { assertHasEtcdutl, assertKubeadmFits, findOlderReader, hashSnapshot, restoreEtcd } from './way-back.ts';

type Print = RolloutIo['print'];

/** Makes the masters the store, and stops etcd, the controller managers and the schedulers. */
export async function finish(machine: MasterMachine, print: Print): Promise<void> {
  const record = requireAdopted(machine);
  const members = storeAccess(machine, record);
  const { kubeadm } = record;
  const list = (etcd: KvClient) => etcd.memberList({ linearizable: false }, CALL);
  await runStep(machine, { name: 'finish', print }, (io) =>
    finishAdoption(io, {
      storePrefix: registrationOf(record).storePrefix,
      isSwitched: async () => (await takeoverStatus(members)).phase === 'switched',
      listEtcdMembers: async () => (kubeadm.etcdPeer ? (await onEtcd(machine, 'cannot reach etcd', list)).members : []),
      switchStores: () => switchTakeover(members),
    }),
  );
  print(
    `The cluster runs on Keelson.${kubeadm.etcdPeer ? '' : ' Stop etcd: it rejects writes, and its data is outdated.'}`,
  );
}

/** Ends an adoption that is not finished, and gives this master back to its kube-apiserver. */
export async function abandon(machine: MasterMachine, print: Print): Promise<void> {
  const record = requireAdopted(machine);
  const { kubeadm } = record;
  if (!isOnEtcd(record.adoption))
    throw new UsageError('the adoption is finished, and etcd is outdated; use keelson adopt --export');
  if (!isRetired(machine)) await leaveCluster(machine, record);
  await retire(machine);
  await moveManifests(kubeadm.directory, COMPONENTS, ACTIVE);
  print(`${record.name} is a kubeadm master again. Disable its keelson service, and delete ${machine.root}.`);
  await onEtcd(machine, "cannot delete Keelson's keys in etcd", async (etcd) => {
    await commit(etcd, [ADOPTION_REPORTS.delete(record.peerUrl)]);
    const { step, revision, reports } = await readProgress(etcd);
    if (step?.stage !== 'abandoned') return;
    if (reports.length === 0) await writeStep(etcd, undefined, revision);
    else print(`When its kube-apiserver is ready, run this command on: ${reports.map(({ name }) => name).join(', ')}.`);
  });
}

/**
 * Abandons the takeover, and records that in etcd. This must also work if the members are down; only a write to etcd
 * then proves that they have not switched.
 */
async function leaveCluster(machine: MasterMachine, record: AdoptedRecord): Promise<void> {
  const members = storeAccess(machine, record);
  const tolerate = (error: unknown): false => {
    if (error instanceof StoreError || error instanceof ExitError) return false;
    throw error;
  };
  const status = await takeoverStatus(members).catch(tolerate);
  if (status !== false && status.phase === 'switched')
    throw createFailure('the masters are the store already; run keelson adopt --finish again, and then --export');
  if (status !== false) await explainErrors(abandonTakeover(members), 'cannot abandon');
  const advice = 'cannot write to etcd. If keelson adopt --finish was interrupted, start the masters and run it again';
  await onEtcd(machine, advice, async (etcd) =>
    writeStep(etcd, { stage: 'abandoned' }, (await readProgress(etcd)).revision),
  );
  if (status === false) return;
  // The masters that stay need a quorum until it is their turn. The last one cannot be removed.
  const connect = (...endpoints: readonly string[]): KvClient => machine.connect({ ...members, endpoints });
  await removeMember({
    ...members,
    connect,
    clock: machine.clock,
    which: record.address,
    isDryRun: false,
    print: () => undefined,
  }).catch(tolerate);
}

interface ExportOptions {
  readonly print: Print;
  readonly allowsDataLoss: boolean;
  readonly save: (file: string, member: KvClientOptions) => Promise<void>;
}

/** Stops all API servers, and saves the store for `revert`. */
export async function exportTo(machine: MasterMachine, file: string, options: ExportOptions): Promise<void> {
  const { print, save, allowsDataLoss } = options;
  const record = requireAdopted(machine);
  if (machine.files.exists(file)) throw new UsageError(`--export: ${file} exists already`);
  if (!machine.files.exists(dirname(file))) throw new UsageError(`--export: ${dirname(file)} does not exist`);
  machine.checkDirectory('export', dirname(file));
  const isStacked = record.kubeadm.etcdPeer !== undefined;
  if (isStacked) await assertHasEtcdutl();
  assertKubeadmFits(machine, record.kubeadm, print);
  const own = { ...storeAccess(machine, record), endpoints: [record.clientUrl] };
  const saveOwn = async (): Promise<string> => {
    // A snapshot has only what its member has applied, which a linearizable read brings up to date.
    await using(machine.connect(own), readProgress);
    await save(file, own);
    return hashSnapshot(file);
  };
  const older = findOlderReader(machine, record.kubeadm, print);
  await runStep(machine, { name: 'export', print }, async (io) => {
    if (older !== undefined)
      await requireConsent(consentOn(machine, 'allow-data-loss', allowsDataLoss), () => findLosses(io.kv, older));
    await exportStore(io, () => (older === undefined ? saveOwn() : withOlderRevisions(io.kv, older, saveOwn)));
  });
  print(
    `Saved ${file}. ${isStacked ? 'Copy' : 'Restore etcd from it. Then copy'} it to each master, and run there: ${shell`keelson adopt --revert ${file}`}`,
  );
}

/** Gives this master back to kubeadm's programs, with the data of the last export. */
export async function revert(machine: MasterMachine, file: string, print: Print): Promise<void> {
  const { name, kubeadm, adoption } = requireAdopted(machine);
  const exported = adoption?.stage === 'stopped' ? adoption.exported : undefined;
  if (exported === undefined) throw new UsageError('--revert: run keelson adopt --export on one master first');
  if ((await hashSnapshot(file)) !== exported.sha256)
    throw new UsageError(`--revert: ${file} is not the file of the last keelson adopt --export`);
  const leave = async (): Promise<void> => {
    await retire(machine);
    if (JSON.stringify(requireRecord(machine).adoption) !== JSON.stringify(adoption))
      throw createFailure('another keelson adopt has run at the same time, and the snapshot is outdated');
  };
  if (kubeadm.etcdPeer !== undefined) await restoreEtcd(file, { kubeadm, exported, beforeReplacing: leave, print });
  else if ((await onEtcd(machine, 'cannot reach etcd', readProgress)).revision === exported.revision) await leave();
  else throw createFailure(`etcd does not have the data of ${file}; restore it first. Nothing was done`);
  await moveManifests(kubeadm.directory, COMPONENTS, ACTIVE);
  print(
    `${name} is a kubeadm master again. Disable its keelson service, and delete ${machine.root} once the cluster works.`,
  );
}

type AdoptedRecord = MasterRecord & { readonly kubeadm: KubeadmRecord };

function requireAdopted(machine: MasterMachine): AdoptedRecord {
  const record = machine.files.exists(machine.record) ? requireRecord(machine) : undefined;
  if (record?.kubeadm !== undefined) return { ...record, kubeadm: record.kubeadm };
  throw new UsageError(
    `--data-dir: ${machine.root} is not the directory of keelson server --adopt, or this user may not read it`,
  );
}

function runStep(
  machine: MasterMachine,
  { name, print }: { readonly name: string; readonly print: Print },
  work: (io: RolloutIo) => Promise<void>,
): Promise<void> {
  return runAudited(machine, { verb: 'post', path: `adoption/${name}` }, () =>
    withRolloutIo(machine, { what: `cannot ${name}`, print, timeoutMs: ADOPT_LIMITS.stepMs }, work),
  );
}

const onEtcd = <T>(machine: MasterMachine, what: string, work: (etcd: KvClient) => Promise<T>): Promise<T> =>
  explainErrors(using(machine.connect(etcdAccess(requireAdopted(machine).kubeadm)), work), what);
