import { domainPrefixedPath } from '../api/meta/rules.ts';
import type { AccessAttributes, Authorizer } from '../authz/authorizer.ts';
import { denial } from '../authz/denial.ts';
import type { ApiError } from '../errors.ts';
import type { UserInfo } from '../request.ts';
import { dns1123Label, dns1123Subdomain } from '../scheme/names.ts';
import { ALL_UNAUTHENTICATED, ANONYMOUS, MASTERS, serviceAccountGroups, withAuthenticatedGroup } from './users.ts';

/** The user that a request acts as. */
export interface Impersonated {
  readonly user: UserInfo;
  /** The verb that allowed a constrained impersonation, for the audit log; empty for the verb `impersonate`. */
  readonly constraint: string;
}

type Mode = 'associated-node' | 'arbitrary-node' | 'serviceaccount' | 'user-info';
type Permission = Partial<AccessAttributes>;

const AUTHENTICATION = 'authentication.k8s.io';
/** From this many groups or extra values on, one permission for `*` is tried first. */
const MANY = 4;

/**
 * Authorizes the user of `request` to make it as `wanted`. Constrained impersonation requires `impersonate:MODE` on the
 * identity and `impersonate-on:MODE:VERB` on the request; the verb `impersonate` allows every request. Errors: ApiError
 * 403. Source: apiserver endpoints/filters/impersonation, KEP-5284.
 */
export async function impersonate(
  authorizer: Authorizer,
  request: AccessAttributes,
  wanted: UserInfo,
  { allowsConstrained = true } = {},
): Promise<Impersonated> {
  let firstDenial: ApiError | undefined;
  for (const mode of allowsConstrained ? modesFor(request.user, wanted) : []) {
    const user = mode === 'associated-node' ? onAnyNode(request.user) : request.user;
    const action = await authorizer.authorize({ ...request, user, verb: `impersonate-on:${mode}:${request.verb}` });
    if (action.decision !== 'allow') continue;
    const constraint = `impersonate:${mode}`;
    const denied = await constrainedDenial(authorizer, { ...IDENTITY, user, verb: constraint }, wanted);
    if (denied === undefined) {
      const groups = mode.endsWith('-node') ? ['system:nodes'] : wanted.groups;
      return { user: withImplicitGroups({ ...wanted, groups }), constraint };
    }
    firstDenial ??= denied;
  }
  const denied = await denialOf(authorizer, { ...IDENTITY, user: request.user, verb: 'impersonate' }, [
    ...[userPermission(wanted.name), ...groupPermissions(wanted)].map((one) => ({ ...one, group: '' })),
    ...uidPermissions(wanted),
    ...extraPermissions(wanted),
  ]);
  if (denied !== undefined) throw firstDenial ?? denied;
  return { user: withImplicitGroups(wanted), constraint: '' };
}

const IDENTITY = {
  resourceRequest: true,
  namespace: '',
  group: AUTHENTICATION,
  version: 'v1',
  resource: '',
  subresource: '',
  name: '',
  path: '',
};

function modesFor(requestor: UserInfo, { name, uid, groups, extra }: UserInfo): readonly Mode[] {
  const node = nodeOf(name);
  if (node === undefined && accountOf(name) === undefined) return ['user-info'];
  // Nodes and service accounts have fixed groups.
  if (uid !== '' || groups.length > 0 || Object.keys(extra).length > 0) return [];
  if (node === undefined) return ['serviceaccount'];
  const own = requestor.extra['authentication.kubernetes.io/node-name'] ?? [];
  const isAssociated = accountOf(requestor.name) !== undefined && own.length === 1 && own[0] === node;
  return isAssociated ? ['associated-node', 'arbitrary-node'] : ['arbitrary-node'];
}

/** Authorizers decide alike for all Pods of a service account, so they see only the keys of its extra values. */
const onAnyNode = (user: UserInfo): UserInfo => ({
  ...user,
  extra: { 'authentication.kubernetes.io/associated-node-keys': Object.keys(user.extra).sort() },
});

async function constrainedDenial(
  authorizer: Authorizer,
  base: AccessAttributes,
  wanted: UserInfo,
): Promise<ApiError | undefined> {
  const node = nodeOf(wanted.name);
  const name = base.verb === 'impersonate:associated-node' ? '*' : node;
  const identity = name === undefined ? userPermission(wanted.name) : { resource: 'nodes', name };
  const denialOfAll = async (each: readonly Permission[], all: Permission): Promise<ApiError | undefined> =>
    each.length >= MANY && (await denialOf(authorizer, base, [all])) === undefined
      ? undefined
      : denialOf(authorizer, base, each);
  return (
    (await denialOf(authorizer, base, [identity, ...uidPermissions(wanted)])) ??
    forbiddenValue(base, wanted) ??
    (await denialOfAll(groupPermissions(wanted), { resource: 'groups', name: '*' })) ??
    (await denialOfAll(extraPermissions(wanted), { resource: 'userextras', subresource: '*', name: '*' }))
  );
}

/** Returns the denial of a value that no constrained impersonation may use, whatever the rules allow. */
function forbiddenValue(base: AccessAttributes, { groups, extra }: UserInfo): ApiError | undefined {
  const deny = (resource: string, what: string, name = ''): ApiError =>
    denial({ ...base, resource, name }, `impersonating ${what} is not allowed`);
  if (groups.includes('')) return deny('groups', 'the empty string group');
  if (groups.includes(MASTERS)) return deny('groups', 'the system:masters group', MASTERS);
  for (const [key, values] of Object.entries(extra)) {
    if (domainPrefixedPath(key, 'extra.key').length > 0) return deny('userextras', 'an invalid key in extra');
    if (key !== key.toLowerCase()) return deny('userextras', 'a non-lowercase key in extra');
    if (values.includes('')) return deny('userextras', 'the empty string value in extra');
  }
  return undefined;
}

async function denialOf(
  authorizer: Authorizer,
  base: AccessAttributes,
  permissions: readonly Permission[],
): Promise<ApiError | undefined> {
  for (const permission of permissions) {
    const attributes = { ...base, ...permission };
    const { decision, reason } = await authorizer.authorize(attributes);
    if (decision !== 'allow') return denial(attributes, reason);
  }
  return undefined;
}

function userPermission(name: string): Permission {
  const account = accountOf(name);
  return account === undefined ? { resource: 'users', name } : { resource: 'serviceaccounts', ...account };
}

const uidPermissions = ({ uid }: UserInfo): readonly Permission[] =>
  uid === '' ? [] : [{ resource: 'uids', name: uid }];

const groupPermissions = ({ groups }: UserInfo): readonly Permission[] =>
  groups.map((name) => ({ resource: 'groups', name }));

const extraPermissions = ({ extra }: UserInfo): readonly Permission[] =>
  Object.entries(extra).flatMap(([subresource, values]) =>
    values.map((name) => ({ resource: 'userextras', subresource, name })),
  );

function withImplicitGroups(user: UserInfo): UserInfo {
  const { name, groups } = user;
  const account = groups.length === 0 ? accountOf(name) : undefined;
  if (account !== undefined)
    return withAuthenticatedGroup({ ...user, groups: serviceAccountGroups(account.namespace) });
  if (name !== ANONYMOUS.name) return withAuthenticatedGroup(user);
  return groups.includes(ALL_UNAUTHENTICATED) ? user : { ...user, groups: [...groups, ALL_UNAUTHENTICATED] };
}

function accountOf(user: string): { readonly namespace: string; readonly name: string } | undefined {
  const [, namespace = '', name = ''] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? [];
  return dns1123Label(namespace).length + dns1123Subdomain(name).length === 0 ? { namespace, name } : undefined;
}

function nodeOf(user: string): string | undefined {
  const [, name = ''] = /^system:node:(.+)$/.exec(user) ?? [];
  return dns1123Subdomain(name).length === 0 ? name : undefined;
}
