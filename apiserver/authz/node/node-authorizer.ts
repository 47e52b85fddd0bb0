import type { UserInfo } from '../../request.ts';
import { BASELINE_FEATURES, type Features, isAvailable } from '../../scheme/features.ts';
import { parseFieldSelector, requiredValue } from '../../selectors/field-selector.ts';
import type { AccessAttributes, AccessDecision, Authorizer } from '../authorizer.ts';
import { COMPONENT_ROLES } from '../policy/components.ts';
import { availableLines, ruleOf } from '../policy/rule.ts';
import { ruleAllows } from '../rules.ts';
import type { NodeIndex } from './node-index.ts';

const ALLOWED: AccessDecision = { decision: 'allow', reason: '' };
const refused = (reason = ''): AccessDecision => ({ decision: 'no-opinion', reason });

/** One request of one node. */
interface NodeRequest {
  readonly node: string;
  readonly request: AccessAttributes;
  readonly index: NodeIndex;
  readonly features: Features;
}

type Decided = AccessDecision | Promise<AccessDecision>;

/** Resources whose requests are decided object by object; all others follow the rules that all nodes share. */
const DECIDERS: Readonly<Record<string, (asked: NodeRequest) => Decided>> = {
  '/secrets': readNeeded,
  '/configmaps': readNeeded,
  '/persistentvolumeclaims': (asked) =>
    asked.request.subresource === 'status' ? updateStatus(asked) : getNeeded(asked),
  '/persistentvolumes': getNeeded,
  'resource.k8s.io/resourceclaims': getNeeded,
  'resource.k8s.io/resourceslices': resourceSlice,
  'storage.k8s.io/volumeattachments': (asked) => onlyGet(asked) ?? ofNode(asked, 'volumeAttachments'),
  'storage.k8s.io/csinodes': csiNode,
  '/serviceaccounts': serviceAccount,
  'coordination.k8s.io/leases': lease,
  '/nodes': ownNode,
  '/pods': pod,
  'certificates.k8s.io/podcertificaterequests': podCertificateRequest,
};

/**
 * --authorization-mode=Node: a kubelet may read the objects that the Pods on its node refer to, and write their status.
 * It decides for users named `system:node:NAME` in the group system:nodes, and has no opinion on others. Source:
 * plugin/pkg/auth/authorizer/node.
 */
export function nodeAuthorizer(index: NodeIndex, features = BASELINE_FEATURES): Authorizer {
  const rules = availableLines(COMPONENT_ROLES['system:node'] ?? [], features).map(ruleOf);
  return {
    name: 'Node',
    async authorize(request) {
      const node = nodeOf(request.user);
      if (node === undefined) return refused();
      if (node === '') return refused(`unknown node for user ${JSON.stringify(request.user.name)}`);
      const key = `${request.group}/${request.resource}`;
      const decide = request.resourceRequest && Object.hasOwn(DECIDERS, key) ? DECIDERS[key] : undefined;
      if (decide !== undefined) return decide({ node, request, index, features });
      return rules.some((rule) => ruleAllows(rule, request)) ? ALLOWED : refused();
    },
    async rulesFor(user) {
      if (nodeOf(user) === undefined) return { rules: [], incomplete: false, error: '' };
      return { rules: [], incomplete: true, error: 'node authorizer does not support user rule resolution' };
    },
  };
}

const PREFIX = 'system:node:';

/** Returns the node name of a kubelet's user, or undefined if the user is not a kubelet. */
export const nodeOf = ({ name, groups }: UserInfo): string | undefined =>
  name.startsWith(PREFIX) && groups.includes('system:nodes') ? name.slice(PREFIX.length) : undefined;

async function needed({ node, request, index }: NodeRequest): Promise<AccessDecision> {
  const { resource, namespace, name } = request;
  if (name === '') return refused('No Object name found');
  if (resource === 'persistentvolumes' && namespace !== '') return unrelated(node);
  return (await index.isNeeded(node, resource, namespace, name)) ? ALLOWED : unrelated(node);
}

const unrelated = (node: string): AccessDecision =>
  refused(`no relationship found between node '${node}' and this object`);

function ofNode({ node, request, index }: NodeRequest, resource: Parameters<NodeIndex['isOn']>[1]): AccessDecision {
  if (request.name === '') return refused('No Object name found');
  return index.isOn(node, resource, request.namespace, request.name) ? ALLOWED : unrelated(node);
}

function readNeeded(asked: NodeRequest): Decided {
  const { verb, subresource, namespace } = asked.request;
  if (!isRead(verb)) return refused('can only read resources of this type');
  if (subresource !== '') return refused('cannot read subresource');
  if (namespace === '') return refused('can only read namespaced object of this type');
  return needed(asked);
}

const isRead = (verb: string): boolean => verb === 'get' || verb === 'list' || verb === 'watch';

function getNeeded(asked: NodeRequest): Decided {
  return onlyGet(asked) ?? needed(asked);
}

/** Returns undefined for a GET of a whole object. */
function onlyGet({ request }: NodeRequest): AccessDecision | undefined {
  if (request.verb !== 'get') return refused('can only get individual resources of this type');
  return request.subresource === '' ? undefined : refused('cannot get subresource');
}

function updateStatus(asked: NodeRequest): Decided {
  const { verb } = asked.request;
  return verb === 'update' || verb === 'patch' ? needed(asked) : refused('can only get/update/patch this type');
}

function serviceAccount(asked: NodeRequest): Decided {
  const { verb, subresource, name } = asked.request;
  if (verb === 'get' && subresource === '') return readNeeded(asked);
  if (verb !== 'create' || name === '') return refused('can only create tokens for individual service accounts');
  if (subresource !== 'token') return refused('can only create token subresource of serviceaccount');
  return needed(asked);
}

const OWN_VERBS: ReadonlySet<string> = new Set(['get', 'create', 'update', 'patch', 'delete']);

/** The name is not known when an object is created; admission checks it then. */
const isOwn = ({ node, request }: NodeRequest): boolean => request.verb === 'create' || request.name === node;

function lease(asked: NodeRequest): AccessDecision {
  const { verb, namespace } = asked.request;
  if (!OWN_VERBS.has(verb)) return refused('can only get, create, update, patch, or delete a node lease');
  if (namespace !== 'kube-node-lease')
    return refused('can only access leases in the "kube-node-lease" system namespace');
  return isOwn(asked) ? ALLOWED : refused('can only access node lease with the same name as the requesting node');
}

function csiNode(asked: NodeRequest): AccessDecision {
  const { verb, subresource } = asked.request;
  if (!OWN_VERBS.has(verb)) return refused('can only get, create, update, patch, or delete a CSINode');
  if (subresource !== '') return refused('cannot authorize CSINode subresources');
  return isOwn(asked) ? ALLOWED : refused('can only access CSINode with the same name as the requesting node');
}

function resourceSlice(asked: NodeRequest): AccessDecision {
  const { verb, subresource } = asked.request;
  if (subresource !== '') return refused('cannot authorize ResourceSlice subresources');
  if (verb === 'create') return ALLOWED;
  if (OWN_VERBS.has(verb)) return ofNode(asked, 'resourceSlices');
  if (!isRead(verb) && verb !== 'deletecollection')
    return refused(
      'only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection',
    );
  return selectsNode(asked)
    ? ALLOWED
    : refused('can only list/watch/deletecollection resourceslices with nodeName field selector');
}

function ownNode({ node, request }: NodeRequest): AccessDecision {
  const { verb, subresource, name } = request;
  const isChange = verb === 'update' || verb === 'patch';
  if (subresource === 'status') return isChange ? ALLOWED : refused();
  if (subresource !== '') return refused();
  if (isChange || verb === 'create') return ALLOWED;
  if (!isRead(verb)) return refused();
  if (name === node) return ALLOWED;
  const what = name === '' ? 'all nodes' : `'${name}'`;
  return refused(`node '${node}' cannot read ${what}, only its own Node object`);
}

function pod(asked: NodeRequest): AccessDecision {
  const { verb, subresource, name } = asked.request;
  if (subresource === 'status') return verb === 'update' || verb === 'patch' ? ALLOWED : refused();
  if (subresource === 'eviction') return verb === 'create' ? ALLOWED : refused();
  if (subresource !== '') return refused();
  // Mirror Pods; admission makes sure that a node only creates and deletes its own.
  if (verb === 'create' || verb === 'delete') return ALLOWED;
  if (!isRead(verb)) return refused();
  if (verb === 'get' || (!selectsNode(asked) && name !== '')) return ofNode(asked, 'pods');
  return selectsNode(asked) ? ALLOWED : refused('can only list/watch pods with spec.nodeName field selector');
}

function podCertificateRequest(asked: NodeRequest): AccessDecision {
  const { verb, subresource } = asked.request;
  if (!isAvailable(asked.features, { gate: 'PodCertificateRequest' })) return refused();
  if (subresource !== '') return refused('nodes may not access the status subresource of PodCertificateRequests');
  // Admission makes sure that the request describes a Pod of the node.
  if (verb === 'create') return ALLOWED;
  if (verb === 'get') return ofNode(asked, 'podCertificateRequests');
  if (!isRead(verb)) return refused(`nodes may not ${verb} podcertificaterequests`);
  return selectsNode(asked)
    ? ALLOWED
    : refused('can only list/watch podcertificaterequests with nodeName field selector');
}

/** Reports whether the request only sees objects of the node. */
function selectsNode({ node, request }: NodeRequest): boolean {
  try {
    return requiredValue(parseFieldSelector(request.fieldSelector ?? ''), 'spec.nodeName') === node;
  } catch {
    // The handler rejects a selector that cannot be parsed.
    return false;
  }
}
