/** Updates the add-ons' Pods after a new package, a new CA or a new address. */

import type { DaemonSet } from '../../apiserver/api/apps/daemon-set.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { isOlder, versionIn } from '../../base/semantic-version.ts';
import { listAll } from '../../kube-client/list.ts';
import { readPodsOn } from '../../server/check/survey.ts';
import { pending, waitFor } from '../../server/host/wait.ts';
import { adminAccess } from '../../server/master/state/admin-api.ts';
import { readCopy } from '../../server/master/state/settings/copy.ts';
import { textIn } from '../../server/master/state/settings/values.ts';
import { caHashOf } from '../../server/master/state/token.ts';
import { isCritical } from '../../server/nodes/pod-state.ts';
import { isManaged } from '../../workloads/addons/addon.ts';
import { COMPONENTS, imageOf } from '../../workloads/components.ts';
import { MASTER } from '../join-commands.ts';
import { CONTROL_PLANE } from '../kubelet.ts';
import { SETUP_LIMITS } from '../limits.ts';
import { ownerKindOf } from '../losses.ts';
import type { Print, SetupState } from '../model.ts';
import { connect, connectAsKubelet } from '../node-api.ts';
import { NODE } from '../places.ts';
import { succeeds } from '../program.ts';
import { printedWait } from '../wait.ts';
import { evict } from './drain.ts';

const APPS = '/apis/apps/v1/namespaces';
const KUBE_PROXY = `${APPS}/kube-system/daemonsets/kube-proxy`;
const WORKLOADS = [
  KUBE_PROXY,
  `${APPS}/kube-system/deployments/coredns`,
  `${APPS}/kube-flannel/daemonsets/kube-flannel-ds`,
  `${APPS}/kube-system/daemonsets/kube-router`,
];

/** Gives a default kube-proxy the newest known patch, if this master can pull it: the nodes may have no registry. */
export async function updateKubeProxy(release: Release, print: Print): Promise<void> {
  const api = connect(adminAccess(MASTER));
  const found = await api.read<DaemonSet>(KUBE_PROXY);
  const isChosen = textIn(readCopy(MASTER)?.settings?.values ?? {}, 'kube-proxy-image') !== '';
  if (found === undefined || !isManaged(found) || isChosen) return;
  const old = found.spec.template.spec.containers?.find(({ name }) => name === 'kube-proxy')?.image ?? '';
  const image = imageOf('kube-proxy', release);
  const isDefault = old.replace(/\d+$/, '') === `${COMPONENTS.images['kube-proxy'].repository}:v${release}.`;
  const [from, to] = [old, image].map(versionIn);
  if (!isDefault || !from || !to || !isOlder(from, to)) return;
  const pull = ['ctr', '--namespace=k8s.io', 'image', 'pull', `--hosts-dir=${NODE.registries}`, image];
  if (!(await succeeds(...pull)))
    return print(`  kube-proxy keeps its image, because this machine cannot pull ${image}`);
  print(`  changing kube-proxy to ${image}, one node at a time`);
  await api.call('PATCH', KUBE_PROXY, {
    spec: { template: { spec: { containers: [{ name: 'kube-proxy', image }] } } },
  });
}

/**
 * Restarts the add-ons, which read their CAs only at their start. All masters write the same annotation, so the add-ons
 * restart once.
 */
export async function restartForCa(caPem: string): Promise<void> {
  const api = connect(adminAccess(MASTER));
  const metadata = { annotations: { 'setup.keelson/ca': caHashOf(caPem) } };
  for (const path of WORKLOADS) await api.call('PATCH', path, { spec: { template: { metadata } } });
}

/**
 * Replaces the Pods of kube-proxy and the network plugin, which read their node's address only at their start. A master
 * does so on all masters, because the first ones to move have no API.
 */
export async function restartForAddress({ request: { name, role }, cluster }: SetupState, print: Print): Promise<void> {
  const api = role === 'master' ? connect(adminAccess(MASTER)) : connectAsKubelet();
  await waitFor(printedWait(print, SETUP_LIMITS.nameMs, 'see journalctl -u kubelet'), async () => {
    const { addresses = [] } = (await api.read<Node>(`/api/v1/nodes/${name}`))?.status ?? {};
    return addresses.some(({ address }) => address === cluster.address) ? undefined : pending("the node's new address");
  });
  const masters =
    role === 'master' ? await listAll<Node>(api.read, `/api/v1/nodes?labelSelector=${CONTROL_PLANE}`) : [];
  for (const node of new Set([name, ...masters.flatMap(({ metadata }) => metadata.name ?? [])]))
    for (const pod of await readPodsOn(api.read, node)) {
      if (!isCritical(pod) || pod.spec.hostNetwork !== true || ownerKindOf(pod) !== 'DaemonSet') continue;
      const refusal = await evict(api, pod);
      if (refusal !== undefined) print(`  the cluster refuses ${refusal}; delete that Pod yourself`);
    }
}
