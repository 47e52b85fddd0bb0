import { persistentVolumeClaim } from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod } from '../../../apiserver/api/core/pod.ts';
import { type Amounts, parseAmounts } from '../../../apiserver/api/core/pod-spec/resources.ts';
import { countsIn, type DeviceContext, quotaRulesOf } from '../../../apiserver/api/core/quota-usage.ts';
import { type ResourceQuota, resourceQuota } from '../../../apiserver/api/core/resource-quota.ts';
import { service } from '../../../apiserver/api/core/service.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { deviceClass } from '../../../apiserver/api/resource/device-class.ts';
import { resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import type { EncodedEvent, EncodedObjects, Stored } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { formatQuantity } from '../../../apiserver/scheme/quantity.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { countedChanges } from './counted-changes.ts';
import { type Correction, corrected, QuotaLedger } from './quota-ledger.ts';

/** Kinds with their own quantities. Each of their changes causes a recount; for other kinds, only a deletion does. */
const MEASURED = ['pods', 'persistentvolumeclaims', 'services', 'resourceclaims.resource.k8s.io'];
const ALIASES = ['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets'];
const RECOUNT_MS = 10_000;

/** Returns the usage of an object of a resource, or undefined if it does not count in the quota. */
type Measure = (resource: string, object: KubeObject) => Amounts | undefined;

/** The controller's state for one quota. */
interface Account {
  readonly uid: string | undefined;
  readonly ledger: QuotaLedger;
  readonly measure: Measure;
}

/** Recounts the usage of ResourceQuotas; admission only adds to it. Source: pkg/controller/resourcequota. */
export function resourceQuotaController(client: ApiClient): ControllerRecord {
  const accounts = new Map<string, Account>();
  const changes = countedChanges((quota, resource, event) => {
    const account = accounts.get(keyText(quota));
    if (account !== undefined) observe(account, resource, event);
  });
  const quotasOf = ({ metadata }: Stored, list: (namespace: string) => readonly ResourceQuota[]) =>
    list(metadata.namespace ?? '').map(keyOf);
  return defineController({
    name: 'resourcequota',
    component: 'resourcequota-controller',
    watches: [
      each(resourceQuota),
      ...[pod, persistentVolumeClaim, service, resourceClaim].map((shape) =>
        changesOf<Stored>(shape, (object, caches) =>
          quotasOf(object, (namespace) => caches.of(resourceQuota)?.list(namespace) ?? []),
        ),
      ),
      changesOf(deviceClass, (_, caches) => (caches.of(resourceQuota)?.list() ?? []).map(keyOf)),
      changes.watch,
    ],
    // Another leader may have released the same usage since.
    begin: () => accounts.clear(),
    async reconcile(key, tools) {
      const quota = tools.get(resourceQuota, key.namespace, key.name);
      if (quota === undefined) return void accounts.delete(keyText(key));
      const { uid } = quota.metadata;
      const known = accounts.get(keyText(key));
      const ledger = known !== undefined && known.uid === uid ? known.ledger : new QuotaLedger();
      const devices = devicesOf(key.namespace, tools);
      const caches = cachesOf(client, resourcesOf(quota, devices));
      const nowMs = tools.clock.nowMs();
      // A surplus must not expire merely because a cache is behind.
      const isExpiring = ledger.nextExpiryMs <= nowMs;
      await Promise.all([...caches.values()].map((cache) => (isExpiring ? cache.waitFresh() : cache.ready())));

      const measure = measureOf(quota, devices, tools.clock);
      accounts.set(keyText(key), { uid, ledger, measure });
      for (const [resource, cache] of caches) changes.follow(resource, cache);
      const recorded = { used: parseAmounts(quota.status.used), version: quota.metadata.resourceVersion };
      // Before the count, so that a Pod that expires during it causes another one.
      scheduleRecount(quota, tools);
      const correction = ledger.recount(usagesOf(key.namespace, caches, measure), recorded, nowMs);
      if (ledger.nextExpiryMs < Infinity) tools.again(Math.max(ledger.nextExpiryMs - tools.clock.nowMs(), 0));
      await writeStatus(quota, correction, tools);
    },
  });
}

/** Shows the ledger a change between two recounts, which would miss an object that is created and deleted. */
function observe({ ledger, measure }: Account, resource: string, { type, object }: EncodedEvent): void {
  try {
    const state = object.object();
    ledger.observe(idOf(resource, state), type === 'DELETED' ? undefined : measure(resource, state));
  } catch {
    // The next recount reports an object that cannot be measured.
  }
}

async function writeStatus(quota: ResourceQuota, correction: Correction, tools: Tools): Promise<void> {
  const hard = quota.spec.hard ?? {};
  const names = Object.keys(hard);
  const statusOf = ({ status }: ResourceQuota): ResourceQuota['status'] => {
    const used = corrected(parseAmounts(status.used), correction);
    const texts = names.map((name) => {
      const amount = used.get(name);
      return [name, amount === undefined ? '0' : formatQuantity(amount)] as const;
    });
    return names.length === 0 ? {} : { hard: { ...hard }, used: Object.fromEntries(texts) };
  };
  // The cached quota may still lack the charge that is released.
  const releases = names.some((name) => correction.released.has(name));
  if (!releases && same(statusOf(quota), quota.status)) return;
  const change = (draft: ResourceQuota): void => {
    draft.status = statusOf(draft);
  };
  await tools.update(resourceQuota, quota, change, { subresource: 'status' });
}

/** Schedules a recount for the changes that no event announces. */
function scheduleRecount(quota: ResourceQuota, tools: Tools): void {
  if (resourcesOf(quota).some((resource) => !MEASURED.includes(resource))) tools.again(RECOUNT_MS);
  const nowMs = tools.clock.wallMs();
  const pods = tools.list(pod, quota.metadata.namespace);
  const nextMs = pods.reduce((ms, one) => Math.min(ms, untilExpiryMs(one, nowMs)), Infinity);
  if (nextMs < Infinity) tools.again(Math.min(nextMs, RECOUNT_MS));
}

/** Returns the time until a Pod that is stuck terminating stops counting, or Infinity. */
function untilExpiryMs(
  { metadata: { deletionTimestamp, deletionGracePeriodSeconds = 0 } }: Pod,
  nowMs: number,
): number {
  const leftMs = Date.parse(deletionTimestamp ?? '') + Number(deletionGracePeriodSeconds) * 1000 - nowMs;
  return leftMs >= 0 ? leftMs + 1 : Infinity;
}

/** Returns the resources that the bounds are about: `pods`, `deployments.apps`. */
function resourcesOf({ spec }: ResourceQuota, devices?: DeviceContext): readonly string[] {
  const bounds = Object.keys(spec.hard ?? {});
  return [
    ...MEASURED.filter((resource) => bounds.some(quotaRulesOf(resource, devices).isBound)),
    ...new Set(
      bounds
        .map((bound) => (bound.startsWith('count/') ? bound.slice('count/'.length) : bound))
        .filter((name, i) => !MEASURED.includes(name) && (bounds[i] !== name || ALIASES.includes(name))),
    ),
  ];
}

function devicesOf(namespace: string, tools: Tools): DeviceContext | undefined {
  if (!isAvailable(tools.features, { gate: 'DRAExtendedResource' })) return undefined;
  return {
    classes: tools.list(deviceClass),
    claims: () => tools.list(resourceClaim, namespace),
    podNamed: (name) => tools.get(pod, namespace, name),
  };
}

/** Returns the caches of the resources that are served. */
function cachesOf(client: ApiClient, resources: readonly string[]): ReadonlyMap<string, EncodedObjects> {
  return new Map(
    resources.flatMap((resource) => {
      const [plural = '', ...group] = resource.split('.');
      const cache = client.namespacedObjects(group.join('.'), plural);
      return cache === undefined ? [] : [[resource, cache] as const];
    }),
  );
}

function measureOf(quota: ResourceQuota, devices: DeviceContext | undefined, clock: Clock): Measure {
  const wanted: ResourceQuota = { ...quota, status: { hard: quota.spec.hard ?? {} } };
  return (resource, object) => {
    const rules = quotaRulesOf(resource, devices);
    return countsIn(wanted, rules, object) ? rules.usage(object, clock.wallMs()) : undefined;
  };
}

/** The UID alone is not enough: a program that writes to the store directly may omit or repeat it. */
const idOf = (resource: string, { metadata }: KubeObject): string => `${resource}/${metadata?.name}/${metadata?.uid}`;

/** Returns the usage of each object that counts, by its ID. */
function usagesOf(
  namespace: string,
  caches: ReadonlyMap<string, EncodedObjects>,
  measure: Measure,
): ReadonlyMap<string, Amounts> {
  const usages = new Map<string, Amounts>();
  for (const [resource, cache] of caches) {
    for (const one of cache.list(namespace)) {
      const object = one.object();
      const usage = measure(resource, object);
      if (usage !== undefined) usages.set(idOf(resource, object), usage);
    }
  }
  return usages;
}
