import type { ClusterObjects } from '../../api/cluster-objects.ts';
import type { Pod } from '../../api/core/pod.ts';
import { type DeviceContext, quotaRulesOf } from '../../api/core/quota-usage.ts';
import type { ResourceQuota } from '../../api/core/resource-quota.ts';
import type { DeviceClass } from '../../api/resource/device-class.ts';
import type { ResourceClaim } from '../../api/resource/resource-claim.ts';
import type { Charge } from '../../registry/charge.ts';
import { isAvailable } from '../../scheme/features.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { checkLimited } from '../limited-resources.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { chargeOf } from '../quota-charge.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/** Events expire on their own; the other kinds are not stored. */
const UNCOUNTED = ['events', 'bindings', 'events.events.k8s.io'];

const CLAIMS = 'resourceclaims.resource.k8s.io';

type Needs = Pick<
  AdmissionServices,
  'objects' | 'catalog' | 'registry' | 'clock' | 'settings' | 'features' | 'hasQuotaController'
>;

/**
 * Holds a namespace to its ResourceQuotas. The registry checks and stores the charge together with the object. Source:
 * apiserver admission/plugin/resourcequota.
 */
export function resourceQuota(services: Needs): AdmissionPlugin {
  const { limitedResources = [] } = services.settings.plugins ?? {};
  const { hasQuotaController: hasController = false } = services;
  return {
    name: 'ResourceQuota',
    async validate(request) {
      const { definition, namespace, object, oldObject, dryRun, subresource } = request;
      const resource = definition.group === '' ? definition.plural : `${definition.plural}.${definition.group}`;
      if (namespace === '' || object === undefined || !definition.stored || UNCOUNTED.includes(resource)) return;
      if (resource === 'namespaces' || !isCounted(resource, request)) return;
      const needsDevices = resource === CLAIMS && isAvailable(services.features, { gate: 'DRAExtendedResource' });
      const devices = needsDevices
        ? await readDevices(services.objects, namespace, object as ResourceClaim)
        : undefined;
      const use = {
        rules: quotaRulesOf(resource, devices),
        object,
        old: oldObject,
        nowMs: services.clock.wallMs(),
        refuse: (why: string) => refused(request, why),
      };
      if (limitedResources.length > 0) {
        const quotas = await services.objects.list<ResourceQuota>('resourcequotas', namespace, quotaReader(request));
        checkLimited(limitedResources, quotas, { ...use, resource });
      }
      const charge = chargeOf(use, { isForced: subresource === 'status', hasController });
      if (dryRun) await tryCharge(services, request, charge);
      else request.charge = charge;
    },
  };
}

const limitsOf = ({ metadata, spec, status }: ResourceQuota): unknown => [metadata.name, spec, status.hard ?? {}];
const quotaReader = ({ context }: AdmissionRequest) => ({ dependencies: context.dependencies, factsOf: limitsOf });

/** Checks the charge of a dry run against the stored usage. Errors: ApiError 403. */
async function tryCharge(
  { objects, catalog, registry }: Needs,
  request: AdmissionRequest,
  charge: Charge,
): Promise<void> {
  const concerned = async (): Promise<readonly KubeObject[]> => {
    const all = await objects.list<ResourceQuota>('resourcequotas', request.namespace, quotaReader(request));
    return (all as readonly KubeObject[]).filter((quota) => charge.concerns(quota));
  };
  const definition = catalog.lookup('', 'v1', 'resourcequotas');
  if ((await concerned()).length === 0) return;
  if (definition !== undefined) await registry.cache(definition).waitFresh();
  for (const quota of await concerned()) if (!charge.awaits(quota)) charge.addTo(quota);
}

async function readDevices(objects: ClusterObjects, namespace: string, claim: ResourceClaim): Promise<DeviceContext> {
  const owner = claim.metadata.ownerReferences?.find(({ controller, kind }) => controller && kind === 'Pod');
  const pod = owner && (await objects.find<Pod>('pods', namespace, owner.name));
  const claims = pod === undefined ? [] : await objects.list<ResourceClaim>(CLAIMS, namespace);
  const classes = await objects.list<DeviceClass>('deviceclasses.resource.k8s.io');
  return { classes, claims: () => claims, podNamed: () => pod };
}

/** Reports whether the write can increase the use of resources. */
function isCounted(resource: string, { operation, subresource, object, oldObject }: AdmissionRequest): boolean {
  if (operation === 'CREATE') return subresource === '';
  if (operation !== 'UPDATE') return false;
  if (resource === 'pods') return subresource === 'resize' || (subresource === '' && ends(object) !== ends(oldObject));
  if (resource === 'persistentvolumeclaims') return subresource === '' || subresource === 'status';
  return resource === 'services' && subresource === '';
}

/** A Pod with a deadline is in another scope than one without. */
const ends = (pod: unknown): boolean => ((pod as Pod).spec.activeDeadlineSeconds ?? -1) >= 0;
