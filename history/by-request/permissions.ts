import type { PolicyRule } from '../../apiserver/api/rbac/rbac-shapes.ts';
import type { RoleBinding } from '../../apiserver/api/rbac/role-binding.ts';
import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { ApiError } from '../../apiserver/errors.ts';
import { isAllowed, type ResourceRight } from '../../kube-client/permission.ts';
import { isKind } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { resourceText } from '../reports.ts';
import type { Item } from '../undelete/item.ts';
import { REQUEST_LIMITS } from './limits.ts';
import { statusOf } from './manifest.ts';
import type { Requests } from './requests.ts';

const RBAC = 'rbac.authorization.k8s.io';
const EVERYTHING = { verb: '*', group: '*', resource: '*' };

const rightText = ({ verb, subresource, namespace, ...resource }: ResourceRight): string =>
  `${verb} ${resourceText(resource)}${subresource ? `/${subresource}` : ''}${namespace ? ` in ${namespace}` : ''}`;

/** Checks that the user may make every request of an undelete, before the first. Errors: ApiError 403. */
export async function demandPermissions(requests: Requests, query: PastQuery, items: readonly Item[]): Promise<void> {
  const decisions = new Map<string, Promise<boolean>>();
  const allows = (right: ResourceRight): Promise<boolean> => {
    const id = `${rightText(right)} ${right.name}`;
    const decision = decisions.get(id) ?? isAllowed(requests.api, right);
    decisions.set(id, decision);
    return decision;
  };
  const written = items.filter(({ todo }) => todo !== 'nothing');
  if (written.length === 0 || (await allows(EVERYTHING))) return;
  const planned = new Map(items.map((item) => [item.key, item]));
  const missing = new Set<string>();
  await forEachBounded(written, REQUEST_LIMITS.concurrency, async (item) => {
    for (const right of rightsOf(item)) if (!(await allows(right))) missing.add(rightText(right));
    const grant = await grantOf(query, item, planned);
    if (grant === undefined || (await allows(grant.right))) return;
    for (const right of grant.rules === undefined ? [grant.right] : rightsIn(grant.rules, item.namespace))
      if (!(await allows(right))) return void missing.add(rightText(grant.right));
  });
  const named = [...missing].sort().slice(0, REQUEST_LIMITS.named);
  const more = missing.size > named.length ? `, and ${missing.size - named.length} more` : '';
  if (missing.size > 0)
    throw new ApiError(403, 'Forbidden', `nothing was written, because you may not ${named.join(', ')}${more}`);
}

function rightsOf(item: Item): readonly ResourceRight[] {
  const { group, plural: resource } = item.definition;
  const scope = { group, resource, namespace: item.namespace };
  const hasVolume =
    isKind(item, 'PersistentVolumeClaim') && JSON.stringify(item.object['spec']).includes('"volumeName"');
  return [
    ...['get', 'list', 'create', 'patch'].map((verb) => ({ ...scope, verb })),
    ...(statusOf(item) === undefined ? [] : [{ ...scope, verb: 'patch', subresource: 'status' }]),
    ...(hasVolume ? ['get', 'patch'].map((verb) => ({ verb, group: '', resource: 'persistentvolumes' })) : []),
  ];
}

/** RBAC lets users grant only the `rules` that they hold, unless they have `right`. */
interface Grant {
  readonly right: ResourceRight;
  readonly rules: readonly PolicyRule[] | undefined;
}

async function grantOf(
  { objects, past }: PastQuery,
  item: Item,
  planned: ReadonlyMap<string, Item>,
): Promise<Grant | undefined> {
  const { namespace, definition, object } = item;
  const rulesOf = (role: object | undefined) => role && ((role as { rules?: PolicyRule[] | null }).rules ?? []);
  if (isKind(item, 'Role', 'ClusterRole'))
    return { right: { verb: 'escalate', group: RBAC, resource: definition.plural, namespace }, rules: rulesOf(object) };
  if (!isKind(item, 'RoleBinding', 'ClusterRoleBinding')) return undefined;
  const { kind, name } = (object as RoleBinding).roleRef;
  const resource = kind === 'Role' ? 'roles' : 'clusterroles';
  const place = objects.locate(await objects.resource({ group: RBAC, resource }), namespace, name);
  const role = (await objects.at(past.now, place)) ?? planned.get(place.key)?.object;
  return { right: { verb: 'bind', group: RBAC, resource, namespace, name }, rules: rulesOf(role) };
}

/** A rule for paths counts as one for everything. */
function* rightsIn(rules: readonly PolicyRule[], namespace: string): Generator<ResourceRight> {
  for (const { verbs, apiGroups = [], resources = [], resourceNames = [''], nonResourceURLs } of rules) {
    if (nonResourceURLs !== undefined) yield EVERYTHING;
    for (const verb of verbs ?? [])
      for (const group of apiGroups)
        for (const [resource = '', subresource = ''] of resources.map((path) => path.split('/')))
          for (const name of resourceNames) yield { verb, group, resource, subresource, namespace, name };
  }
}
