import type { Answer } from '../apiserver/kit/server.ts';

type Body = Answer['body'];

const template = (app: string, spec: object = {}, annotations: object = {}): object => ({
  metadata: { labels: { app }, annotations: { 'simulation.keelson/start-seconds': '0', ...annotations } },
  spec: { containers: [{ name: 'main', image: `${app}:1` }], ...spec },
});

export const deployment = (name: string, replicas = 2): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: { replicas, selector: { matchLabels: { app: name } }, template: template(name) },
});

export const crd = (plural: string, kind: string, scope = 'Namespaced'): object => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.acme.io` },
  spec: {
    group: 'acme.io',
    scope,
    names: { plural, kind, shortNames: [plural.slice(0, 3)] },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
});

const RBAC = 'rbac.authorization.k8s.io';

/** An application, by the resources to which its objects are posted. It needs the CRD `crd('orders', 'Order')`. */
export const SHOP: readonly (readonly [root: string, plural: string, object: object])[] = [
  ['/api/v1', 'serviceaccounts', { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'clerk' } }],
  ['/api/v1', 'secrets', { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { word: 'keel' } }],
  [
    `/apis/${RBAC}/v1`,
    'rolebindings',
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata: { name: 'clerk' },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'ServiceAccount', name: 'clerk' }],
    },
  ],
  ['/apis/apps/v1', 'deployments', deployment('web', 3)],
  [
    '/api/v1',
    'services',
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web' },
      spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] },
    },
  ],
  [
    '/apis/apps/v1',
    'statefulsets',
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: {
        replicas: 1,
        serviceName: 'db',
        selector: { matchLabels: { app: 'db' } },
        template: template('db'),
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
          },
        ],
      },
    },
  ],
  [
    '/apis/batch/v1',
    'jobs',
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'import' },
      spec: { template: template('import', { restartPolicy: 'Never' }, { 'simulation.keelson/run-seconds': '3600' }) },
    },
  ],
  [
    '/apis/acme.io/v1',
    'orders',
    { apiVersion: 'acme.io/v1', kind: 'Order', metadata: { name: 'first' }, status: { paid: true } },
  ],
];

/** The namespaced resources that the application and its controllers use. */
export const SHOP_RESOURCES: readonly (readonly [root: string, plural: string])[] = [
  ...SHOP.map(([root, plural]) => [root, plural] as const),
  ...['configmaps', 'pods', 'endpoints', 'persistentvolumeclaims'].map((plural) => ['/api/v1', plural] as const),
  ...['replicasets', 'controllerrevisions'].map((plural) => ['/apis/apps/v1', plural] as const),
  ['/apis/discovery.k8s.io/v1', 'endpointslices'],
];

/** Reports whether the controllers have nothing left to do. `objects` are by `plural/name`. */
export function isSettled(objects: Readonly<Record<string, Body>>): boolean {
  const slices = Object.entries(objects).filter(([name]) => name.startsWith('endpointslices/'));
  const { status: web } = objects['deployments/web'] ?? {};
  return (
    Object.keys(objects).filter((name) => name.startsWith('pods/')).length === 5 &&
    web?.availableReplicas === 3 &&
    web.conditions.some(({ reason }: Body) => reason === 'NewReplicaSetAvailable') &&
    objects['statefulsets/db']?.status.availableReplicas === 1 &&
    objects['jobs/import']?.status.ready === 1 &&
    objects['endpoints/web']?.subsets?.[0].addresses?.length === 3 &&
    slices.length === 1 &&
    slices[0]?.[1].endpoints?.filter(({ conditions }: Body) => conditions.ready).length === 3
  );
}

/** Returns an object without its resourceVersion, which is the only field that an undelete changes. */
export function comparable({ metadata: { resourceVersion: _, ...metadata }, ...rest }: Body): Body {
  return { ...rest, metadata };
}
