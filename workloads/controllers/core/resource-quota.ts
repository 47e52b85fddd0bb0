import { persistentVolumeClaim } from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { type Pod, pod } from '../../../apiserver/api/core/pod.ts';
import { type Amounts, greatest, parseAmounts } from '../../../apiserver/api/core/pod-spec/resources.ts';
import { type DeviceContext, quotaRulesOf } from '../../../apiserver/api/core/quota-usage.ts';
import { type ResourceQuota, resourceQuota } from '../../../apiserver/api/core/resource-quota.ts';
import { service } from '../../../apiserver/api/core/service.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { deviceClass } from '../../../apiserver/api/resource/device-class.ts';
import { resourceClaim } from '../../../apiserver/api/resource/resource-claim.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import type { EncodedObjects, Stored } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, keyOf, keyText } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { countedChanges } from './counted-changes.ts';
import { QuotaCount } from './quota-count.ts';

/** Kinds with their own quantities. Each of their changes causes a recount; for other kinds, only a deletion does. */
const MEASURED = ['pods', 'persistentvolumeclaims', 'services', 'resourceclaims.resource.k8s.io'];
const ALIASES = ['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets'];
const RECOUNT_MS = 10_000;

/** Recounts the usage of ResourceQuotas; admission only adds to it. Source: pkg/controller/resourcequota. */
export function resourceQuotaController(client: ApiClient): ControllerRecord {
  const changes = countedChanges();
  /** The quotas whose last status update has an unknown outcome. */
  const uncertain = new Set<string>();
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
    async reconcile(key, tools) {
      const cached = tools.get(resourceQuota, key.namespace, key.name);
      if (cached === undefined) return void uncertain.delete(keyText(key));
      const devices = devicesOf(key.namespace, tools);
      const count = new QuotaCount(cachesOf(client, resourcesOf(cached, devices)), devices);
      await count.wait((cache) => cache.ready());
      for (const cache of count.caches) changes.follow(cache);
      // Before the count, so that a Pod that expires during it causes another one.
      scheduleRecount(cached, tools);
      if (!same(count.statusOf(cached, count.usageOf(cached, tools.clock.wallMs())), cached.status))
        await correct(cached, count, tools);
      count.checkComplete();
    },
  });

  async function correct(cached: ResourceQuota, count: QuotaCount, tools: Tools): Promise<void> {
    const key = keyOf(cached);
    // A charge is stored together with its object, so the caches then have every object that `quota` includes.
    const quota = await tools.live(resourceQuota, key.namespace, key.name);
    if (quota === undefined || quota.metadata.uid !== cached.metadata.uid || !same(quota.spec, cached.spec)) return;
    await count.wait((cache) => cache.waitFresh());
    // Another server may have stored objects of a CRD that this one has not received yet.
    for (const resource of resourcesOf(quota).filter((one) => one.includes('.') && !count.knows(one)))
      if (await client.hasCrd(resource))
        count.fail(resource, new Error(`${resource} are not served, and cannot be counted`));
    const counted = count.usageOf(quota, tools.clock.wallMs());
    // An earlier update that is still on its way would release the same usage. It fails once the quota has changed.
    const isExclusive = uncertain.has(keyText(key));
    const change = (draft: ResourceQuota): void => {
      const isChanged = draft.metadata.resourceVersion !== quota.metadata.resourceVersion;
      if (isChanged && (isExclusive || !same(draft.spec, quota.spec))) return;
      draft.status = count.statusOf(
        draft,
        corrected(parseAmounts(draft.status.used), parseAmounts(quota.status.used), counted),
      );
    };
    uncertain.add(keyText(key));
    await tools.update(resourceQuota, quota, change, { subresource: 'status', isBrief: true });
    uncertain.delete(keyText(key));
  }
}

/**
 * Lowers the present usage by what `counted` has found to be free in the `earlier` one. The charges since then stay,
 * although the count may lack their objects.
 */
function corrected(present: Amounts, earlier: Amounts, counted: Amounts): Amounts {
  const lowered = [...present].map(([name, amount]) => {
    const freed = (earlier.get(name)?.nanos ?? 0n) - (counted.get(name)?.nanos ?? 0n);
    return [name, freed > 0n ? { ...amount, nanos: amount.nanos - freed } : amount] as const;
  });
  return greatest([counted, new Map(lowered.filter(([, { nanos }]) => nanos > 0n))]);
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
