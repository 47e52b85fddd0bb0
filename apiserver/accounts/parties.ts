import type { ResourceDefinition } from '../registry/definition.ts';
import type { UserInfo } from '../request.ts';
import { shortName } from './usage.ts';

const SYSTEM_ACCOUNTS = 'system:serviceaccount:kube-system:';
const CONTROLLERS: ReadonlySet<string> = new Set([
  'system:apiserver',
  'system:kube-controller-manager',
  'system:kube-scheduler',
]);

export const isAdministrator = ({ groups }: UserInfo): boolean => groups.includes('system:masters');

export const isController = ({ name }: UserInfo): boolean => name.startsWith(SYSTEM_ACCOUNTS) || CONTROLLERS.has(name);

export const isNode = ({ groups }: UserInfo): boolean => groups.includes('system:nodes');

/** Reports whether a user is a node or a controller of the cluster, which acts on the objects of others. */
export const isComponent = (user: UserInfo): boolean => isController(user) || isNode(user);

/**
 * Returns the name under which a user is limited. The service accounts of a namespace have one, because a tenant can
 * create any number of them. Those of kube-system are the controllers, and have one each.
 */
export function accountName({ name }: UserInfo): string {
  const shared = name.startsWith(SYSTEM_ACCOUNTS) ? undefined : /^system:serviceaccount:[^:]+:/.exec(name)?.[0];
  return shortName(shared === undefined ? name : `${shared}*`);
}

/**
 * Returns the party that causes a write. Components create Pods and Events on behalf of a namespace, but each node
 * writes its Lease for itself.
 */
export const authorOf = (user: UserInfo, namespace: string): string =>
  namespace !== '' && namespace !== 'kube-node-lease' && isComponent(user)
    ? `namespace ${namespace}`
    : `user ${accountName(user)}`;

/** Returns a resource's name in the report, in the form that kubectl takes. */
export const resourceName = ({ group, plural }: Pick<ResourceDefinition, 'group' | 'plural'>): string =>
  group === '' ? plural : `${plural}.${group}`;

/** Returns a resource's name with its version, in the form that kubectl takes. */
export const callerResource = ({ group, version, plural }: ResourceDefinition): string =>
  `${plural}.${version}.${group}`;
