/** `keelson upgrade` on one machine. */

import type { Release } from '../../../../apiserver/scheme/releases.ts';
import { yaml } from '../../../../apiserver/scheme/yaml-library.ts';
import { kubernetesVersionOf } from '../../../../apiserver/version.ts';
import { createFailure } from '../../../../config/usage-error.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import { CALL } from '../../../host/limits.ts';
import { createIdleTimer } from '../../../host/wait.ts';
import { AGAIN, type Reconciler } from '../../reconciler/reconciler.ts';
import { type RolloutIo, rolloutIoOf } from '../../rollout/command.ts';
import { ROLLOUT_LIMITS } from '../../rollout/limits.ts';
import { adminAccess, apiOf, askUsageOf, editConfigMap } from '../../state/admin-api.ts';
import { runAudited } from '../../state/audit/queue.ts';
import { type MasterMachine, requireRecord } from '../../state/directory.ts';
import { MASTER_LIMITS } from '../../state/limits.ts';
import type { RunningMaster } from '../../state/master.ts';
import { listMasters } from '../../state/registration.ts';
import { SETTINGS_RECORD } from '../../state/settings/record.ts';
import { releaseIn } from '../../state/settings/release.ts';
import { connectTo } from '../../state/store-client.ts';
import { readSettled } from '../change.ts';
import { withChangeIo } from '../commands.ts';
import { changeRelease, finishUpgrade, settleUpgrade, type Upgrade } from './change.ts';
import type { UpgradeIo } from './check.ts';
import { blockersOf } from './finding.ts';
import { UPGRADE_LIMITS } from './limits.ts';

/** Changes the cluster's Kubernetes release through a master. Errors: UsageError, ExitError. */
export function upgrade(
  machine: MasterMachine,
  { to, isDryRun, print }: { readonly to: Release; readonly isDryRun: boolean; readonly print: UpgradeIo['print'] },
): Promise<Upgrade> {
  const run = (): Promise<Upgrade> =>
    withChangeIo(machine, print, (base) => withUpgradeIo(machine, base, (io) => changeRelease(io, to, { isDryRun })));
  if (isDryRun) return run();
  const detailsOf = ({ from, outcome }: Upgrade) => ({ from, outcome });
  return runAudited(machine, { verb: 'post', path: 'upgrade', details: { to }, detailsOf }, run);
}

/** Finishes an upgrade whose command has stopped. It interprets tenants' objects, so it runs beside the API server. */
export function upgradeReconciler({
  machine,
  kv,
  logger,
}: Pick<RunningMaster, 'machine' | 'kv' | 'logger'>): Reconciler {
  const idleMsOf = createIdleTimer(machine.clock);
  const finish = async (io: UpgradeIo): Promise<void> => {
    const { values, formerRelease: from, isReturning } = (await readSettled(io)).current;
    if (from === undefined) return;
    const step = { from, to: releaseIn(values) };
    const [blocker] = blockersOf(
      isReturning ? await settleUpgrade(io, step) : (await finishUpgrade(io, step)).findings,
    );
    if (blocker !== undefined) throw createFailure(`${blocker.subject}: ${blocker.message}`);
  };
  const reconcile = async (): Promise<unknown> => {
    const { value: record, revision } = await SETTINGS_RECORD.read(kv, { serializable: true });
    if (record?.release?.former === undefined || record.changeVersion !== undefined) return undefined;
    const { header, leader } = await kv.status(CALL);
    if (idleMsOf(revision) < ROLLOUT_LIMITS.takeOverMs || leader !== header?.memberId) return AGAIN;
    return withUpgradeIo(machine, rolloutIoOf(machine, kv, { print: (line) => logger.info({}, line) }), finish);
  };
  return { name: 'upgrade', inputs: { records: [SETTINGS_RECORD] }, maxBackoffMs: UPGRADE_LIMITS.retryMs, reconcile };
}

function withUpgradeIo<T>(machine: MasterMachine, base: RolloutIo, work: (io: UpgradeIo) => Promise<T>): Promise<T> {
  const others: KvClient[] = [];
  const connect = (endpoints: readonly string[]): KvClient => {
    const kv = connectTo(machine, endpoints);
    others.push(kv);
    return kv;
  };
  const publish = (release: Release): Promise<void> => publishToKubeadm(machine, release);
  const io = { ...base, machine, connect, publish, askServers: () => askServers(machine, base.kv) };
  return work(io).finally(() => Promise.all(others.map((kv) => kv.close())));
}

async function askServers(machine: MasterMachine, kv: KvClient): ReturnType<UpgradeIo['askServers']> {
  const answers = (await listMasters(kv, requireRecord(machine), CALL)).map(async ({ name, url }) =>
    url === undefined
      ? []
      : [[name, await askUsageOf(machine, adminAccess(machine), { url, timeoutMs: MASTER_LIMITS.respondMs })] as const],
  );
  return new Map((await Promise.all(answers)).flat());
}

/**
 * Writes the release into kubeadm's ConfigMap, where `kubeadm join` and `kubeadm upgrade node` read the control plane's
 * version.
 */
function publishToKubeadm(machine: MasterMachine, release: Release): Promise<void> {
  return editConfigMap(apiOf(machine), 'kube-system/kubeadm-config', (data) => {
    const document = yaml().parseDocument(data['ClusterConfiguration'] ?? '');
    if (document.errors.length > 0 || !document.has('kubernetesVersion')) return data;
    document.set('kubernetesVersion', kubernetesVersionOf(release));
    return { ...data, ClusterConfiguration: document.toString() };
  });
}
