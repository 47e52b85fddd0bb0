import { type ConfigMap, configMap } from '../../apiserver/api/core/config-map.ts';
import { endpoints } from '../../apiserver/api/core/endpoints.ts';
import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { node } from '../../apiserver/api/core/node.ts';
import { pod } from '../../apiserver/api/core/pod.ts';
import type { Stored } from '../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/controller-api/record.ts';
import { type Key, keyOf, keyText, relatedByName } from '../../apiserver/controller-api/watches.ts';
import { type Addon, isManaged, NAMESPACE, type Part } from './addon.ts';
import { coreDns } from './coredns.ts';
import { flannel } from './flannel.ts';
import { kubeProxy } from './kube-proxy.ts';
import { kubeRouter } from './kube-router.ts';
import { ADDONS, type AddonName, type AddonSettings } from './settings.ts';

const DEFINITIONS: Readonly<Record<AddonName, Addon>> = {
  coredns: coreDns,
  'kube-proxy': kubeProxy,
  flannel,
  'kube-router': kubeRouter,
};

/**
 * The ConfigMap with the inputs that were last applied. It is empty during installation and removal, so that the next
 * leader can finish or reverse either.
 */
const receiptKey = (addon: AddonName): Key => ({ namespace: NAMESPACE, name: `keelson-addon-${addon}` });

/**
 * Installs each enabled add-on once, and then writes only the inputs that change, so that users' edits and deletions
 * last. It writes as the API server, because it grants roles.
 */
export function addonsController(settings: AddonSettings): ControllerRecord {
  const keys = ADDONS.map(receiptKey);
  const proxy = [receiptKey('kube-proxy')];
  return defineController({
    name: 'addons',
    gatherMs: 100,
    watches: [
      relatedByName(configMap, (object) => keys.filter((key) => keyText(key) === keyText(object)), keys),
      relatedByName(endpoints, (object) => (keyText(object) === 'default/kubernetes' ? keys : [])),
      relatedByName(configMap, (object) => (keyText(object) === 'kube-public/cluster-info' ? proxy : [])),
      relatedByName(pod, ({ labels }) => (labels['k8s-app'] === 'kube-proxy' ? proxy : [])),
      relatedByName(node, () => []),
    ],
    async reconcile(key, tools) {
      const addon = ADDONS.find((name) => receiptKey(name).name === key.name);
      if (addon === undefined) return;
      const receipt = tools.get(configMap, key.namespace, key.name);
      const applied = receipt?.data ?? {};
      const { inputs, parts } = DEFINITIONS[addon](settings, { tools, applied });
      if (!settings.enabled?.includes(addon)) return receipt && uninstall(tools, parts, receipt);
      if (receipt === undefined) return claim(tools, parts, key);
      const changed = Object.keys(inputs).filter((name) => inputs[name] !== applied[name]);
      if (changed.length === 0) return;
      for (const part of parts) {
        if (receipt.data === undefined) await createIfMissing(tools, part);
        await applyInputs(tools, part, changed);
      }
      await tools.update(configMap, receipt, (draft) => Object.assign(draft, { data: inputs }));
    },
  });
}

/** Creates an empty receipt, which starts the installation, unless the cluster has its own copy of the add-on. */
async function claim(tools: Tools, parts: readonly Part[], receipt: Key): Promise<void> {
  const found = await Promise.all(parts.map((part) => find(tools, part)));
  const foreign = found.findLast((object) => object !== undefined && !isManaged(object));
  const message = 'Keelson does not install its add-on, because this object belongs to another installation';
  if (foreign === undefined) await tools.create(configMap, { metadata: { ...receipt } });
  else tools.event(foreign, { type: 'Warning', reason: 'AddonExists', message });
}

async function createIfMissing(tools: Tools, part: Part): Promise<void> {
  if ((await find(tools, part)) !== undefined) return;
  const draft = structuredClone(part.object);
  for (const set of Object.values(part.setters)) set(draft);
  await tools.create(part.shape, draft);
}

async function applyInputs(tools: Tools, part: Part, names: readonly string[]): Promise<void> {
  const setters = names.flatMap((name) => part.setters[name] ?? []);
  const object = setters.length === 0 ? undefined : await find(tools, part);
  if (object === undefined || !isManaged(object)) return;
  await tools.update(part.shape, object, (draft) => {
    for (const set of setters) set(draft);
  });
}

async function uninstall(tools: Tools, parts: readonly Part[], receipt: ConfigMap): Promise<void> {
  await tools.update(configMap, receipt, (draft) => delete draft.data);
  // A namespace stays, because it may contain other objects.
  for (const part of parts.filter(({ shape }) => shape !== namespaceShape).toReversed()) {
    const object = await find(tools, part);
    if (object === undefined) continue;
    if (isManaged(object)) await tools.remove(part.shape, object);
    // A workload that the user has taken over needs the other objects.
    else if (part === parts.at(-1)) break;
  }
  await tools.remove(configMap, receipt);
}

function find(tools: Tools, { shape, object }: Part): Promise<Stored | undefined> {
  const { namespace, name } = keyOf(object);
  return tools.live(shape, namespace, name);
}
