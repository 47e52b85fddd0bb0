import type { ParamKind } from '../../api/admissionregistration/match-resources.ts';
import type { BindingSpec, PolicySpec } from '../../api/admissionregistration/policy-rules.ts';
import { same } from '../../api/meta/rules.ts';
import type { AccessAttributes } from '../../authz/authorizer.ts';
import { fieldForbidden, invalid } from '../../errors.ts';
import type { UserInfo } from '../../request.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import type { AdmissionServices } from '../services.ts';

type Services = Pick<AdmissionServices, 'authorizer' | 'catalog' | 'registry'>;

const GROUP = 'admissionregistration.k8s.io';

/**
 * A policy can reveal its parameters in messages and mutations, so the author of a policy or a binding must be allowed
 * to read them. kube-apiserver checks this while it validates these kinds; it cannot be disabled. Source:
 * pkg/registry/admissionregistration, authz.go of each kind.
 */
export function parameterAuthorization(services: Services): AdmissionPlugin {
  return {
    name: 'ParameterAuthorization',
    async validate(request) {
      const { definition, subresource, object, context } = request;
      if (definition.group !== GROUP || subresource !== '' || object === undefined) return;
      if (context.user.groups.includes('system:masters')) return;
      const isPolicy = definition.kind.endsWith('AdmissionPolicy');
      if (!isPolicy && !definition.kind.endsWith('AdmissionPolicyBinding')) return;
      const why = await (isPolicy ? checkPolicy : checkBinding)(request, services);
      if (why === undefined) return;
      const field = isPolicy ? 'spec.paramKind' : 'spec.paramRef';
      throw invalid(definition, object.metadata?.name ?? '', [fieldForbidden(field, why)]);
    },
  };
}

async function checkPolicy(request: AdmissionRequest, services: Services): Promise<string | undefined> {
  const [{ paramKind } = {}, old] = specsOf<PolicySpec>(request);
  if (paramKind === undefined || same(paramKind, old?.paramKind)) return undefined;
  const { user } = request.context;
  const access = { user, verb: 'get', namespace: '*', name: '*', ...resourceOf(paramKind, services) };
  if (await isAllowed(access, services)) return undefined;
  const kind = `kind=${paramKind.kind}, apiVersion=${paramKind.apiVersion}`;
  return `user ${userText(user)} must have "get" permission on all objects of the referenced paramKind (${kind})`;
}

/** Every update is checked, as in kube-apiserver: a change of `matchResources` also exposes the parameters. */
async function checkBinding(request: AdmissionRequest, services: Services): Promise<string | undefined> {
  const [{ paramRef, policyName = '' } = {}] = specsOf<BindingSpec>(request);
  if (paramRef === undefined) return undefined;
  const policy = await storedPolicy(request, policyName, services);
  const paramKind = policy?.paramKind;
  const { user } = request.context;
  const { name = '', namespace = '' } = paramRef;
  const verb = name === '' ? 'list' : 'get';
  const resource = resourceOf(paramKind, services);
  if (await isAllowed({ user, verb, namespace, name, ...resource }, services)) return undefined;
  const lacks = `user ${userText(user)} does not have "${verb}" permission`;
  const unknown = `to determine minimum required permissions and ${lacks} for all groups, versions and resources`;
  if (policy === undefined) return `unable to get policy ${policyName} ${unknown}`;
  if (paramKind !== undefined && resource.resource === '*')
    return `unable to resolve paramKind &{${paramKind.apiVersion} ${paramKind.kind}} ${unknown}`;
  return `${lacks} on the object referenced by paramRef`;
}

const specsOf = <T>({ object, oldObject }: AdmissionRequest): readonly (T | undefined)[] =>
  [object, oldObject].map((one) => one?.['spec'] as T | undefined);

/** Reads from the store: a cached policy might have an outdated `paramKind`. */
async function storedPolicy(
  { definition: { version, kind } }: AdmissionRequest,
  name: string,
  { catalog, registry }: Services,
): Promise<PolicySpec | undefined> {
  const definition = catalog.lookupKind(GROUP, version, kind.slice(0, -'Binding'.length));
  // A policy that cannot be read makes the check stricter.
  const policy = definition && (await registry.get(definition, '', name).catch(() => undefined));
  return policy?.['spec'] as PolicySpec | undefined;
}

type Resource = Pick<AccessAttributes, 'group' | 'version' | 'resource'>;

/** An unknown kind may later resolve to any resource, so it needs a wildcard permission. */
function resourceOf(paramKind: ParamKind | undefined, { catalog }: Services): Resource {
  if (paramKind === undefined) return { group: '*', version: '*', resource: '*' };
  const [version = '', group = ''] = (paramKind.apiVersion ?? '').split('/').reverse();
  return { group, version, resource: catalog.lookupKind(group, version, paramKind.kind ?? '')?.plural ?? '*' };
}

async function isAllowed(
  access: Resource & Pick<AccessAttributes, 'user' | 'verb' | 'namespace' | 'name'>,
  { authorizer }: Services,
): Promise<boolean> {
  const { decision } = await authorizer.authorize({ ...access, resourceRequest: true, subresource: '', path: '' });
  return decision === 'allow';
}

/** Formats a user as kube-apiserver does in these messages. */
function userText({ name, uid, groups, extra }: UserInfo): string {
  const extras = Object.entries(extra).map(([key, values]) => `${key}:[${values.join(' ')}]`);
  return `&{${name} ${uid} [${groups.join(' ')}] map[${extras.sort().join(' ')}]}`;
}
