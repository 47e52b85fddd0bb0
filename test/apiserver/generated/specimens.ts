import type { JsonObject } from '../../../apiserver/scheme/json.ts';

const metadata = { name: 'specimen' };
const rules = [{ apiGroups: [''], resources: ['pods'], resourceNames: ['a'], verbs: ['get'] }];
const subjects = [
  { kind: 'ServiceAccount', name: 'robot', namespace: 'default' },
  { kind: 'User', name: 'jo', apiGroup: 'rbac.authorization.k8s.io' },
];
const binding = {
  metadata,
  subjects,
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
};
const resourceAttributes = { verb: 'get', resource: 'pods' };

/** Valid objects of the kinds that have no table of cases, without apiVersion and kind. */
export const SPECIMENS: Readonly<Record<string, readonly JsonObject[]>> = {
  Role: [{ metadata, rules }],
  ClusterRole: [
    { metadata, rules: [...rules, { nonResourceURLs: ['/healthz'], verbs: ['get'] }] },
    { metadata, aggregationRule: { clusterRoleSelectors: [{ matchLabels: { nothing: 'matches' } }] } },
  ],
  RoleBinding: [binding],
  ClusterRoleBinding: [binding],
  SubjectAccessReview: [
    { spec: { user: 'jo', resourceAttributes } },
    { spec: { user: 'jo', nonResourceAttributes: { verb: 'get', path: '/nowhere' } } },
  ],
  SelfSubjectAccessReview: [{ spec: { resourceAttributes } }],
  TokenReview: [{ spec: { token: 'unknown' } }],
};

/** Valid bodies of the subresources that have a kind of their own, without apiVersion, kind and name. */
export const BODIES: Readonly<Record<string, JsonObject>> = {
  Binding: { target: { kind: 'Node', name: 'node-1' } },
  Eviction: { deleteOptions: { gracePeriodSeconds: 5 } },
  Scale: { spec: { replicas: 2 } },
  TokenRequest: { spec: { audiences: ['a'] } },
};
