import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { changed } from '../../apiserver/cases/case.ts';

export const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

const SPEC = {
  type: 'object',
  properties: {
    size: { type: 'integer', minimum: 0, default: 0 },
    color: { type: 'string', default: '', enum: ['', 'red'] },
    parts: { type: 'array', items: { type: 'string' }, default: [], example: [] },
    extra: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, default: {} },
    open: { type: 'boolean', default: false },
  },
};

const versionOf = (name: string): JsonObject => ({
  name,
  served: true,
  storage: name === 'v1',
  schema: { openAPIV3Schema: { type: 'object', properties: { spec: SPEC } } },
  subresources: { status: {} },
  additionalPrinterColumns: [{ name: 'Size', type: 'integer', jsonPath: '.spec.size' }],
  selectableFields: [{ jsonPath: '.spec.color' }],
});

/** Returns a CRD with two equal versions, whose shared parts a kube-apiserver stores once. */
export const crdOf = (group: string): JsonObject => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `crates.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { plural: 'crates', kind: 'Crate' },
    versions: [versionOf('v1'), versionOf('v2')],
  },
});

const DIFFERING = {
  'spec.versions[1].schema.openAPIV3Schema.description': 'Another schema.',
  'spec.versions[1].subresources': undefined,
  'spec.versions[1].additionalPrinterColumns[0].name': 'Volume',
  'spec.versions[1].selectableFields': undefined,
};
const WEBHOOK = {
  'spec.conversion': {
    strategy: 'Webhook',
    webhook: { conversionReviewVersions: ['v1'], clientConfig: { service: { namespace: 'default', name: 'none' } } },
  },
};

const CORE = '/api/v1/namespaces/default';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const metadata = { name: 'shared' };
const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }];
const binding = {
  metadata,
  roleRef: { kind: 'ClusterRole', name: 'shared' },
  subjects: [{ kind: 'User', name: 'ann' }],
};
const crate = { kind: 'Crate', metadata, spec: { size: 3, extra: { a: [1, { b: null }] } } };
const opaque = { driver: 'gpu.example', parameters: { command: 'a && b', 10: 1, 2: [] } };

/** Collections and objects: CRDs in each stored layout, and the kinds that the recorded cases lack. */
export const OTHER_OBJECTS: readonly (readonly [path: string, object: JsonObject])[] = [
  [CRDS, crdOf('equal.example')],
  [CRDS, changed(crdOf('differing.example'), DIFFERING)],
  [CRDS, changed(crdOf('converted.example'), WEBHOOK)],
  ['/apis/equal.example/v1/namespaces/default/crates', { apiVersion: 'equal.example/v1', ...crate }],
  ['/apis/differing.example/v2/namespaces/default/crates', { apiVersion: 'differing.example/v2', ...crate }],
  ['/api/v1/namespaces', { metadata }],
  [`${CORE}/configmaps`, { metadata, data: { empty: '', text: '\ufeff<ü>' }, binaryData: { bytes: 'AP8=' } }],
  [`${CORE}/secrets`, { metadata, data: { word: 'a2VlbA==' } }],
  [`${CORE}/serviceaccounts`, { metadata, automountServiceAccountToken: false }],
  [`${CORE}/events`, { metadata, involvedObject: { namespace: 'default' }, firstTimestamp: '1970-01-01T00:00:00Z' }],
  [
    '/apis/coordination.k8s.io/v1/namespaces/default/leases',
    { metadata, spec: { leaseTransitions: 0, renewTime: '2025-01-02T03:04:05.000006Z' } },
  ],
  [`${RBAC}/clusterroles`, { metadata, rules }],
  [`${RBAC}/clusterrolebindings`, binding],
  [`${RBAC}/namespaces/default/roles`, { metadata, rules }],
  [`${RBAC}/namespaces/default/rolebindings`, binding],
  ['/apis/resource.k8s.io/v1/deviceclasses', { metadata, spec: { config: [{ opaque }] } }],
];
