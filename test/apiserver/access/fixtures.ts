import { PEOPLE_ROLES } from '../../../apiserver/authz/policy/people.ts';
import { availableLines, ruleOf } from '../../../apiserver/authz/policy/rule.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';

/** Users of the token file; each one's token is its name. */
export const TOKEN_USERS: Readonly<Record<string, string>> = {
  view: 'view,view',
  edit: 'edit,edit',
  'namespace-admin': 'namespace-admin,namespace-admin',
  // Bound to cluster-admin in one namespace.
  'namespace-owner': 'namespace-owner,namespace-owner',
  node: 'system:node:x,node,system:nodes',
};

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const podSpec = { containers: [{ name: 'c', image: 'none' }] };
const labels = { app: 'x' };
const template = { metadata: { labels }, spec: podSpec };
const workload = { spec: { selector: { matchLabels: labels }, template } };
const storage = { accessModes: ['ReadWriteOnce'] };
const roleRef = (name: string) => ({ apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name });
const asked = { resourceAttributes: { namespace: 'mine', verb: 'get', resource: 'pods' } };

/** The content of the object named `x` of each collection, in the namespaces `mine` and `other`. */
export const STORED: Readonly<Record<string, object>> = {
  'api/v1/configmaps': {},
  'api/v1/secrets': {},
  'api/v1/serviceaccounts': {},
  'api/v1/nodes': {},
  'api/v1/pods': {
    spec: { ...podSpec, nodeName: 'x', serviceAccountName: 'x', volumes: [{ name: 'v', secret: { secretName: 'x' } }] },
  },
  'api/v1/services': { spec: { clusterIP: 'None', ports: [{ port: 80 }] } },
  'api/v1/endpoints': {},
  'api/v1/replicationcontrollers': { spec: { template } },
  'api/v1/persistentvolumeclaims': { spec: { ...storage, resources: { requests: { storage: '1' } } } },
  'api/v1/persistentvolumes': { spec: { ...storage, capacity: { storage: '1' }, hostPath: { path: '/x' } } },
  'apis/apps/v1/deployments': workload,
  'apis/apps/v1/replicasets': workload,
  'apis/apps/v1/statefulsets': workload,
  'apis/apps/v1/daemonsets': workload,
  'apis/coordination.k8s.io/v1/leases': {},
  'apis/storage.k8s.io/v1/csinodes': { spec: { drivers: [] } },
  'apis/rbac.authorization.k8s.io/v1/roles': { rules: [ruleOf('get | core | nodes resourcequotas')] },
  'apis/rbac.authorization.k8s.io/v1/clusterroles': { rules: [ruleOf('get | core | secrets')] },
  'apis/rbac.authorization.k8s.io/v1/rolebindings': { roleRef: roleRef('cluster-admin') },
  'apis/rbac.authorization.k8s.io/v1/clusterrolebindings': { roleRef: roleRef('x') },
  'apis/acme.io/v1/ships': { apiVersion: 'acme.io/v1', kind: 'Ship', spec: { replicas: 1 } },
  'apis/acme.io/v1/seas': { apiVersion: 'acme.io/v1', kind: 'Sea', spec: { replicas: 1 } },
};

/** Bodies of the kinds that are not stored. */
export const POSTED: Readonly<Record<string, object>> = {
  Binding: { metadata: { name: 'x' }, target: { name: 'x' } },
  Eviction: { metadata: { name: 'x' } },
  Scale: { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'x' }, spec: { replicas: 2 } },
  TokenRequest: {},
  TokenReview: { spec: { token: 'view' } },
  SelfSubjectReview: {},
  SelfSubjectRulesReview: { spec: { namespace: 'mine' } },
  SelfSubjectAccessReview: { spec: asked },
  SubjectAccessReview: { spec: { ...asked, user: 'view' } },
  LocalSubjectAccessReview: { spec: { ...asked, user: 'view' } },
};

const crd = (plural: string, kind: string, scope: string) => ({
  metadata: { name: `${plural}.acme.io` },
  spec: {
    group: 'acme.io',
    scope,
    names: { plural, kind },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        subresources: {
          status: {},
          scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' },
        },
      },
    ],
  },
});

type Creation = readonly [path: string, object: object];

function grant(subject: { kind: string; name: string; namespace?: string }, lines: readonly string[], at: string) {
  const name = `for-${subject.name}`;
  const bindings = at === '' ? `${RBAC}/clusterrolebindings` : `${RBAC}/namespaces/${at}/rolebindings`;
  return [
    [`${RBAC}/clusterroles`, { metadata: { name }, rules: lines.map(ruleOf) }],
    [bindings, { metadata: { name }, roleRef: roleRef(name), subjects: [subject] }],
  ] satisfies Creation[];
}

/** A lone kube-apiserver does not fill aggregated roles, so each user gets a role with the aggregated rules. */
const aggregated = (...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => availableLines(PEOPLE_ROLES[`system:aggregate-to-${name}`] ?? [], BASELINE_FEATURES));

/** The objects that an administrator creates before those of `STORED`. */
export const SETUP: readonly Creation[] = [
  ...['mine', 'other', 'x'].map((name): Creation => ['/api/v1/namespaces', { metadata: { name } }]),
  ['/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd('ships', 'Ship', 'Namespaced')],
  ['/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd('seas', 'Sea', 'Cluster')],
  [
    '/apis/apiregistration.k8s.io/v1/apiservices',
    {
      metadata: { name: 'v1.far.io' },
      spec: {
        group: 'far.io',
        version: 'v1',
        groupPriorityMinimum: 1,
        versionPriority: 1,
        service: { namespace: 'other', name: 'missing' },
      },
    },
  ],
  ...grant({ kind: 'User', name: 'view' }, aggregated('view'), 'mine'),
  ...grant({ kind: 'User', name: 'edit' }, aggregated('view', 'edit'), 'mine'),
  ...grant({ kind: 'User', name: 'namespace-admin' }, aggregated('view', 'edit', 'admin'), 'mine'),
  ...grant({ kind: 'User', name: 'namespace-owner' }, ['* | * | *', '* | *'], 'mine'),
  // The service account may do anything to objects named x, watch Pods, and get paths below /apis/acme.io.
  ...grant(
    { kind: 'ServiceAccount', name: 'x', namespace: 'mine' },
    ['* | * | * | x', 'watch | core | pods pods/exec', '* | /apis/acme.io/* /livez/*'],
    '',
  ),
];
