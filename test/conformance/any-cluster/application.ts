/** Generated applications, and their state in a form that an undelete must preserve. */

import assert from 'node:assert/strict';
import type { Random } from '../../../base/random.ts';
import type { Body } from '../../history/kit.ts';
import { crd, deployment } from '../../history/shop.ts';
import { eventually } from '../../kit/wait.ts';
import { type Site, WAIT } from './site.ts';

const RBAC = 'rbac.authorization.k8s.io';
const CONTAINERS = [{ name: 'main', image: 'example/main:1' }];
const CLAIM = { accessModes: ['ReadWriteOnce'], storageClassName: '', resources: { requests: { storage: '1Gi' } } };

const object = (apiVersion: string, kind: string, name: string, rest: object): Body => ({
  apiVersion,
  kind,
  ...rest,
  metadata: { name, ...(rest as Body).metadata },
});

/** Orders have a status of their own. */
export function ordersCrd(): Body {
  const definition = crd('orders', 'Order') as Body;
  definition.spec.versions[0].subresources = { status: {} };
  return definition;
}

export const apply = ({ kubectl }: Site, namespace: string, items: readonly object[], ...flags: readonly string[]) =>
  kubectl.ok(
    ['apply', '-n', namespace, '-f', '-', ...flags],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );

export async function get({ api }: Site, path: string): Promise<Body> {
  return (await api.call('GET', path)).body as Body;
}

/** Replaces fields of an object or of its status, while controllers may write too. */
export function change(site: Site, path: string, edit: (object: Body) => void): Promise<unknown> {
  return eventually(
    `${path} is changed`,
    async () => {
      const current = await get(site, path);
      edit(current);
      return (await site.api.call('PUT', path, current)).status === 200;
    },
    WAIT,
  );
}

export const volumeOf = (namespace: string, policy: string): Body =>
  object('v1', 'PersistentVolume', `disk-${namespace}`, {
    spec: {
      accessModes: CLAIM.accessModes,
      capacity: CLAIM.resources.requests,
      persistentVolumeReclaimPolicy: policy,
      csi: { driver: 'disks.example', volumeHandle: namespace },
      claimRef: { namespace, name: 'data-db-0' },
    },
  });

export const database = (): Body =>
  object('apps/v1', 'StatefulSet', 'db', {
    spec: {
      selector: { matchLabels: { app: 'db' } },
      template: { metadata: { labels: { app: 'db' } }, spec: { containers: CONTAINERS } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM }],
    },
  });

/** The parts of an application. Each returns its manifests, and may then change what it has created. */
const PARTS: Readonly<
  Record<string, (site: Site, namespace: string) => { items: Body[]; finish?(): Promise<unknown> }>
> = {
  web: (site, namespace) => ({
    items: [
      object('apps/v1', 'Deployment', 'web', deployment('web')),
      object('v1', 'Service', 'web', { spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] } }),
      object('v1', 'ConfigMap', 'settings', { data: { colour: 'red' } }),
    ],
    async finish() {
      await untilListed(site, `/apis/apps/v1/namespaces/${namespace}/replicasets`);
      await change(site, `/apis/apps/v1/namespaces/${namespace}/deployments/web`, ({ spec }) => {
        spec.template.spec.containers[0].image = 'example/web:2';
      });
    },
  }),
  database: (_, namespace) => ({ items: [volumeOf(namespace, 'Retain'), database()] }),
  migration: (site, namespace) => ({
    items: [
      object('batch/v1', 'Job', 'migrate', {
        spec: { template: { spec: { restartPolicy: 'Never', containers: CONTAINERS } } },
      }),
    ],
    async finish() {
      const pods = `/api/v1/namespaces/${namespace}/pods`;
      const [pod] = await untilListed(site, `${pods}?labelSelector=job-name`);
      await change(site, `${pods}/${pod?.metadata.name}/status`, ({ status }) => {
        status.phase = 'Succeeded';
      });
      const path = `/apis/batch/v1/namespaces/${namespace}/jobs/migrate`;
      await eventually('the Job ends', async () => (await get(site, path)).status.completionTime, WAIT);
    },
  }),
  access: () => ({
    items: [
      object('v1', 'ServiceAccount', 'robot', {}),
      object('v1', 'ServiceAccount', 'default', { imagePullSecrets: [{ name: 'registry' }] }),
      object('v1', 'Secret', 'robot-token', {
        metadata: { annotations: { 'kubernetes.io/service-account.name': 'robot' } },
        type: 'kubernetes.io/service-account-token',
      }),
      object(`${RBAC}/v1`, 'Role', 'reader', { rules: [{ apiGroups: [''], resources: ['nodes'], verbs: ['get'] }] }),
      object(`${RBAC}/v1`, 'RoleBinding', 'reader', {
        roleRef: { apiGroup: RBAC, kind: 'Role', name: 'reader' },
        subjects: [{ kind: 'ServiceAccount', name: 'robot' }],
      }),
    ],
  }),
  order: (site, namespace) => ({
    items: [object('acme.io/v1', 'Order', 'first', { spec: { size: 1 } })],
    async finish() {
      const path = `/apis/acme.io/v1/namespaces/${namespace}/orders/first`;
      await change(site, path, ({ spec }) => {
        spec.size = 2;
      });
      await change(site, `${path}/status`, (order) => {
        order.status = { externalID: 'rds-123', observedGeneration: 2 };
      });
      const { uid } = (await get(site, path)).metadata;
      const ownerReferences = [{ apiVersion: 'acme.io/v1', kind: 'Order', name: 'first', uid, controller: true }];
      const receipt = {
        metadata: { name: 'receipt', labels: { order: uid }, ownerReferences },
        stringData: { password: 'swordfish' },
      };
      assert.equal((await site.api.call('POST', `/api/v1/namespaces/${namespace}/secrets`, receipt)).status, 201);
    },
  }),
};

/** Adds a CronJob that has one running Job, and hardly ever starts another. */
export async function addCronJob(site: Site, namespace: string): Promise<void> {
  const jobs = `/apis/batch/v1/namespaces/${namespace}/jobs`;
  const path = `/apis/batch/v1/namespaces/${namespace}/cronjobs/report`;
  const jobTemplate = { spec: { template: { spec: { restartPolicy: 'Never', containers: CONTAINERS } } } };
  const spec = { schedule: '0 0 29 2 *', concurrencyPolicy: 'Forbid', jobTemplate };
  await apply(site, namespace, [object('batch/v1', 'CronJob', 'report', { spec })], '--server-side');
  await site.kubectl.ok(['create', 'job', 'report-1', '--from=cronjob/report', '-n', namespace]);
  const { uid } = (await get(site, `${jobs}/report-1`)).metadata;
  await change(site, `${path}/status`, (cronJob) => {
    cronJob.status = { active: [{ apiVersion: 'batch/v1', kind: 'Job', namespace, name: 'report-1', uid }] };
  });
}

const untilListed = (site: Site, path: string): Promise<readonly Body[]> =>
  eventually(
    `${path} has an item`,
    async () => (await get(site, path)).items.at(0) && (await get(site, path)).items,
    WAIT,
  );

/** Creates a namespace with all parts, or with a random choice, and by either kind of apply. */
export async function createApplication(site: Site, namespace: string, random?: Random): Promise<void> {
  assert.equal((await site.api.call('POST', '/api/v1/namespaces', { metadata: { name: namespace } })).status, 201);
  await untilListed(site, `/api/v1/namespaces/${namespace}/serviceaccounts`);
  const chosen = Object.entries(PARTS).filter(([name]) => name === 'web' || (random?.chance(0.7) ?? true));
  const parts = chosen.map(([, part]) => part(site, namespace));
  const flags = (random?.chance(0.5) ?? true) ? ['--server-side'] : [];
  await apply(
    site,
    namespace,
    parts.flatMap(({ items }) => items),
    ...flags,
  );
  await Promise.all(parts.map(({ finish }) => finish?.()));
}

const COMPARED = [
  ...['configmaps', 'secrets', 'services', 'serviceaccounts', 'persistentvolumeclaims'].map((name) => [
    '/api/v1',
    name,
  ]),
  ...['deployments', 'replicasets', 'statefulsets', 'controllerrevisions'].map((name) => ['/apis/apps/v1', name]),
  ...['roles', 'rolebindings'].map((name) => [`/apis/${RBAC}/v1`, name]),
  ...['jobs', 'cronjobs'].map((name) => ['/apis/batch/v1', name]),
  ['/apis/acme.io/v1', 'orders'],
];

/** Returns the objects of a namespace, with names in the place of UIDs. A reference to a deleted object keeps its UID. */
export async function stateOf(site: Site, namespace: string): Promise<Readonly<Record<string, unknown>>> {
  const lists = await Promise.all(
    COMPARED.map(async ([root, plural]) => {
      const { items = [] } = await get(site, `${root}/namespaces/${namespace}/${plural}`);
      return (items as Body[]).map((item) => [`${plural}/${item.metadata.name}`, item] as const);
    }),
  );
  const names = new Map(lists.flat().map(([id, { metadata }]) => [metadata.uid, id]));
  const text = JSON.stringify(Object.fromEntries(lists.flat().map(([id, item]) => [id, comparable(id, item)])));
  return JSON.parse(text.replace(/[\da-f]{8}-[\da-f-]{27}/g, (uid) => names.get(uid) ?? uid));
}

function comparable(id: string, { metadata, status, ...rest }: Body): Body {
  const { labels, ownerReferences, finalizers, generation, managedFields = [] } = metadata;
  const annotations = Object.entries(metadata.annotations ?? {}).filter(([name]) => !/^(undelete|pv)\./.test(name));
  const appliers = managedFields.flatMap(({ manager, operation, fieldsV1 }: Body) =>
    operation === 'Apply' ? [[manager, fieldsV1]] : [],
  );
  const facts: Body = {
    jobs: () => status.completionTime && { ...status, conditions: status.conditions.map(({ type }: Body) => type) },
    cronjobs: () => status.active?.map(({ uid }: Body) => uid),
    orders: () => ({ ...status, observedGeneration: status.observedGeneration === generation }),
    persistentvolumeclaims: () => status.phase,
  };
  if (rest.data?.token) rest.data = Object.keys(rest.data);
  const kept = { labels, annotations, ownerReferences, finalizers, appliers };
  return { ...rest, ...kept, status: facts[id.split('/')[0] ?? '']?.() };
}

/** Returns a namespace's state once its controllers have left it alone for a moment. */
export async function settledStateOf(site: Site, namespace: string): Promise<Readonly<Record<string, unknown>>> {
  let last = '';
  return eventually(
    `${namespace} is settled`,
    async () => {
      const state = await stateOf(site, namespace);
      const before = last;
      last = JSON.stringify(state);
      const isBound = !('statefulsets/db' in state) || last.includes('"status":"Bound"');
      const hasRolled = Object.keys(state).filter((id) => id.startsWith('replicasets/web')).length > 1;
      return before === last && isBound && hasRolled && state;
    },
    { ...WAIT, everyMs: 1000, about: () => last },
  );
}

/** Waits until a namespace has a state again. */
export async function assertReturns(site: Site, namespace: string, state: unknown): Promise<void> {
  const check = async () => assert.deepEqual(await stateOf(site, namespace), state);
  await eventually(`${namespace} is as before`, () => check().then(() => true), { ...WAIT, timeoutMs: 30_000 }).catch(
    check,
  );
}

export async function deleteNamespace(site: Site, namespace: string): Promise<void> {
  await site.api.call('DELETE', `/api/v1/namespaces/${namespace}`);
  await untilGone(site, `/api/v1/namespaces/${namespace}`);
}

export const untilGone = ({ api }: Site, path: string) =>
  eventually(`${path} is gone`, async () => (await api.call('GET', path)).status === 404, WAIT);
