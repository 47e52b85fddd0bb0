import { hash } from 'node:crypto';
import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { pod } from '../kube/pods.ts';
import type { Api } from './site.ts';

const APPLICATION_OBJECTS = 10;
/** Every object has this label. Its value keeps its length, so that it can be replaced in stored JSON. */
export const ROUND = 'round';
export const roundText = (round: number): string => String(round).padStart(8, '0');

const CLIENTS = 16;
const PLURALS = ['serviceaccounts', 'configmaps', 'secrets', 'services', 'pods', 'replicasets', 'deployments'];

export const namespaceOf = (number: number): string => `team-${number}`;

export function collectionOf(namespace: string, plural: string): string {
  const root = ['deployments', 'replicasets'].includes(plural) ? '/apis/apps/v1' : '/api/v1';
  return `${root}/namespaces/${namespace}/${plural}`;
}

/** Returns the response of a request that must succeed. */
export async function must<T>(api: Api, method: string, path: string, body?: object): Promise<T> {
  const response = await api.call(method, path, body);
  if (response.status >= 300) throw new Error(`${method} ${path}: ${response.status} ${response.text}`);
  return JSON.parse(response.text) as T;
}

/** Creates a namespace with about so many objects, unless it has them. */
export async function fillNamespace(api: Api, namespace: string, objects: number): Promise<void> {
  const applications = Array.from({ length: Math.ceil(objects / APPLICATION_OBJECTS) }, (_, i) => i);
  const exists = (await api.call('GET', `/api/v1/namespaces/${namespace}`)).status === 200;
  if (exists && (await countObjects(api, namespace)) === applications.length * APPLICATION_OBJECTS) return;
  if (exists) await deleteNamespace(api, namespace);
  await must(api, 'POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  await forEachBounded(applications, CLIENTS, (number) => createApplication(api, namespace, number));
}

/** The Pods have no owner, because no controller runs that would replace them. */
async function createApplication(api: Api, namespace: string, number: number): Promise<void> {
  const name = `app-${number}`;
  const labels = { app: name, [ROUND]: roundText(0) };
  const create = (plural: string, suffix: string, fields: object, metadata = {}) =>
    must<{ metadata: { uid: string } }>(api, 'POST', collectionOf(namespace, plural), {
      metadata: { name: name + suffix, labels, ...metadata },
      ...fields,
    });
  const random = (seed: string): string => hash('sha512', `${namespace} ${name} ${seed}`, 'base64');
  const lines = (seed: string): string =>
    Array.from({ length: 30 }, (_, i) => `setting-${i}: ${random(seed + i).slice(0, 8)}\n`).join('');
  const spec = { ...JSON.parse(String(pod(namespace, number % 2))).spec, serviceAccountName: name };
  const workload = {
    spec: { replicas: 0, selector: { matchLabels: { app: name } }, template: { metadata: { labels }, spec } },
  };
  await create('serviceaccounts', '', {});
  await create('services', '', { spec: { clusterIP: 'None', selector: { app: name }, ports: [{ port: 80 }] } });
  for (const suffix of ['-a', '-b']) {
    await create('configmaps', suffix, { data: { 'config.yaml': lines(suffix) } });
    await create('secrets', suffix, { data: { password: random(suffix), token: random(`${suffix} token`) } });
    await create('pods', suffix, { spec });
  }
  const { uid } = (await create('deployments', '', workload)).metadata;
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid, controller: true }];
  await create('replicasets', '-1', workload, { ownerReferences });
}

/** Counts the objects of the applications in a namespace. */
export async function countObjects(api: Api, namespace: string): Promise<number> {
  type List = { readonly items: readonly object[]; readonly metadata: { readonly remainingItemCount?: number } };
  const lists = await Promise.all(
    PLURALS.map((plural) => must<List>(api, 'GET', `${collectionOf(namespace, plural)}?limit=1`)),
  );
  return lists.reduce((sum, { items, metadata }) => sum + items.length + (metadata.remainingItemCount ?? 0), 0);
}

/** Deletes a namespace as its controller would. */
export async function deleteNamespace(api: Api, namespace: string): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}`;
  const terminating = await must<object>(api, 'DELETE', path);
  for (const collection of PLURALS.map((plural) => collectionOf(namespace, plural))) {
    const { items } = await must<{ items: readonly { metadata: { name: string } }[] }>(api, 'GET', collection);
    await forEachBounded(items, CLIENTS, ({ metadata }) => must(api, 'DELETE', `${collection}/${metadata.name}`));
  }
  await must(api, 'PUT', `${path}/finalize`, { ...terminating, spec: {} });
}

/** Creates CRDs without objects, and keeps those that exist. */
export function createCrds(api: Api, count: number): Promise<void> {
  return forEachBounded(
    Array.from({ length: count }, (_, i) => i),
    CLIENTS,
    (i) => {
      const group = `group${i % 30}.example.com`;
      const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
      const versions = [{ name: 'v1', served: true, storage: true, schema }];
      const spec = { group, scope: 'Namespaced', names: { plural: `things${i}`, kind: `Thing${i}` }, versions };
      const metadata = { name: `things${i}.${group}` };
      return api.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { metadata, spec });
    },
  );
}
