import { same } from '../../api/meta/rules.ts';
import type { AllocatedDeviceStatus, ResourceClaim, ResourceClaimStatus } from '../../api/resource/resource-claim.ts';
import type { ResourceClaimTemplate } from '../../api/resource/resource-claim-template.ts';
import type { AccessAttributes } from '../../authz/authorizer.ts';
import { denial } from '../../authz/denial.ts';
import { type FieldError, fieldForbidden, invalid } from '../../errors.ts';
import { isAvailable } from '../../scheme/features.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';

const GROUP = 'resource.k8s.io';
const LABEL = `resource.kubernetes.io/admin-access`;
type Needs = Pick<AdmissionServices, 'features' | 'objects' | 'authorizer'>;

/**
 * Decides which users may use devices of others, allocate devices to claims, and report their status. kube-apiserver
 * has no such plugin and checks this while it validates claims, so it cannot be switched off. Source:
 * pkg/registry/resource/utils.go.
 */
export function deviceAuthorization(services: Needs): AdmissionPlugin {
  return {
    name: 'DeviceAuthorization',
    endpoints: [`resourceclaims.${GROUP}`, `resourceclaims.${GROUP}/status`, `resourceclaimtemplates.${GROUP}`],
    // A missing permission is reported before validation, and checked again on the final object.
    mutate: async (request) => reject(request, await permissionProblems(request, services)),
    validate: async (request) =>
      reject(request, [...(await problemsOf(request, services)), ...(await permissionProblems(request, services))]),
  };
}

function reject({ definition, name, object }: AdmissionRequest, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalid(definition, name || (object?.metadata?.name ?? ''), errors);
}

async function problemsOf(request: AdmissionRequest, services: Needs): Promise<readonly FieldError[]> {
  if (request.definition.group !== GROUP) return [];
  if (request.operation === 'CREATE') {
    const claim = changeOf<ResourceClaim>(request, `resourceclaims.${GROUP}`)?.object.spec;
    const template = changeOf<ResourceClaimTemplate>(request, `resourceclaimtemplates.${GROUP}`)?.object.spec.spec;
    const requests = (claim ?? template)?.devices.requests ?? [];
    const asks = requests.findIndex(({ exactly }) => exactly?.adminAccess === true);
    return asks < 0 ? [] : adminAccess(request, `spec.devices.requests[${asks}].adminAccess`, services);
  }
  const change = changeOf<ResourceClaim>(request, `resourceclaims.${GROUP}`, ['status']);
  return change?.old === undefined ? [] : newAdminAccess(request, change.object.status, change.old.status, services);
}

async function permissionProblems(request: AdmissionRequest, services: Needs): Promise<readonly FieldError[]> {
  const change = changeOf<ResourceClaim>(request, `resourceclaims.${GROUP}`, ['status']);
  if (change?.old === undefined) return [];
  const next = change.object.status;
  const old = change.old.status;
  if (!isAvailable(services.features, { gate: 'DRAResourceClaimGranularStatusAuthorization' })) return [];
  return [
    ...(await allocation(request, next, old, services)),
    ...(next.allocation === undefined ? [] : await deviceStatus(request, next, old, services)),
  ];
}

/** Allows admin access only in namespaces whose administrators enabled it. */
async function adminAccess(
  { namespace, context }: AdmissionRequest,
  field: string,
  { objects }: Needs,
): Promise<readonly FieldError[]> {
  const found = await requireNamespace(objects, namespace, context);
  if (found.metadata?.labels?.[LABEL] === 'true') return [];
  const why = `admin access to devices requires the \`${LABEL}: true\` label on the containing namespace`;
  return [fieldForbidden(field, why)];
}

function newAdminAccess(
  request: AdmissionRequest,
  next: ResourceClaimStatus,
  old: ResourceClaimStatus,
  services: Needs,
): Promise<readonly FieldError[]> | readonly FieldError[] {
  const granted = ({ allocation: given }: ResourceClaimStatus): number =>
    (given?.devices.results ?? []).findIndex((result) => result.adminAccess === true);
  const asks = granted(next);
  if (asks < 0 || granted(old) >= 0) return [];
  return adminAccess(request, `status.allocation.devices.results[${asks}].adminAccess`, services);
}

async function allocation(
  request: AdmissionRequest,
  next: ResourceClaimStatus,
  old: ResourceClaimStatus,
  services: Needs,
): Promise<readonly FieldError[]> {
  if (same(next.allocation, old.allocation) && same(next.reservedFor, old.reservedFor)) return [];
  const { verb } = request.context.info;
  const denied = await refusal(request, { verb, subresource: 'binding', namespace: '', name: '' }, services);
  if (denied === undefined) return [];
  const needs = `resource="resourceclaims/binding", verb="${verb}" permission`;
  const what = 'changing status.allocation or status.reservedFor requires';
  return [fieldForbidden('status.allocation', `${what} ${needs}: ${denied}`)];
}

/**
 * Authorizes a device status change. A driver on the claim's node needs fewer permissions than one that may report for
 * any node.
 */
async function deviceStatus(
  request: AdmissionRequest,
  next: ResourceClaimStatus,
  old: ResourceClaimStatus,
  services: Needs,
): Promise<readonly FieldError[]> {
  const { info, user } = request.context;
  const nodes = user.extra['authentication.kubernetes.io/node-name'] ?? [];
  const isThere = user.name.startsWith('system:serviceaccount:') && nodes.length === 1 && nodes[0] === nodeOf(next);
  const verbs = [...(isThere ? [`associated-node:${info.verb}`] : []), `arbitrary-node:${info.verb}`];
  const errors: FieldError[] = [];
  for (const name of changedDrivers(next.devices ?? [], old.devices ?? [])) {
    const refusals: (string | undefined)[] = [];
    for (const verb of verbs) {
      refusals.push(await refusal(request, { verb, subresource: 'driver', namespace: info.namespace, name }, services));
      if (refusals.at(-1) === undefined) break;
    }
    if (refusals.at(-1) === undefined) continue;
    const needs = `resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission`;
    errors.push(fieldForbidden('status.devices', `changing status.devices requires ${needs}: ${refusals[0]}`));
  }
  return errors;
}

function changedDrivers(next: readonly AllocatedDeviceStatus[], old: readonly AllocatedDeviceStatus[]): string[] {
  const keyOf = ({ driver, pool, device, shareID = '' }: AllocatedDeviceStatus): string =>
    [driver, pool, device, shareID].join('\0');
  const [now, before] = [next, old].map((all) => new Map(all.map((device) => [keyOf(device), device])));
  const changed = [...next, ...old].filter((device) => !same(now?.get(keyOf(device)), before?.get(keyOf(device))));
  return [...new Set(changed.map(({ driver }) => driver))].sort();
}

/** Returns the one node that the devices are on; '' when they are on several. */
function nodeOf({ allocation: given }: ResourceClaimStatus): string {
  const [term, ...terms] = given?.nodeSelector?.nodeSelectorTerms ?? [];
  const [field, ...fields] = term?.matchFields ?? [];
  const isOne = terms.length + fields.length + (term?.matchExpressions ?? []).length === 0;
  const [name = '', ...names] = field?.values ?? [];
  return isOne && field?.key === 'metadata.name' && field.operator === 'In' && names.length === 0 ? name : '';
}

async function refusal(
  { context }: AdmissionRequest,
  what: Pick<AccessAttributes, 'verb' | 'subresource' | 'namespace' | 'name'>,
  { authorizer }: Needs,
): Promise<string | undefined> {
  const version = context.info.version;
  const place = { group: GROUP, version, resource: 'resourceclaims', path: '' };
  const attributes: AccessAttributes = { user: context.user, resourceRequest: true, ...place, ...what };
  const { decision, reason } = await authorizer.authorize(attributes);
  return decision === 'allow' ? undefined : denial(attributes, reason).message;
}
