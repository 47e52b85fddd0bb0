import { KubeClient, successOf } from '../../../kube-client/client.ts';
import { loadKubeconfig } from '../../../kube-client/kubeconfig.ts';
import type { Body } from '../generated/kinds.ts';

/** The API version of each resource outside the core group. */
const VERSIONS: Readonly<Record<string, string>> = {
  replicasets: 'apps/v1',
  poddisruptionbudgets: 'policy/v1',
  priorityclasses: 'scheduling.k8s.io/v1',
  ...allOf('rbac.authorization.k8s.io/v1', 'clusterroles clusterrolebindings'),
  ...allOf('storage.k8s.io/v1', 'storageclasses csinodes csidrivers csistoragecapacities'),
  ...allOf('resource.k8s.io/v1', 'deviceclasses resourceslices resourceclaims'),
};

function allOf(version: string, resources: string): Record<string, string> {
  return Object.fromEntries(resources.split(' ').map((resource) => [resource, version]));
}

/** An object and its resource. */
export type Item = readonly [resource: string, object: Body];

/** An administrator's requests. Each throws unless it succeeds. */
export class Api {
  readonly #client: KubeClient;

  constructor(kubeconfig: string) {
    const { apiServers, identity } = loadKubeconfig({ kubeconfig });
    this.#client = new KubeClient(apiServers, identity, { timeoutMs: 120_000 });
  }

  /** Creates an object, and then writes its status if the server has dropped it. */
  async create([resource, body]: Item): Promise<Body> {
    const path = collectionOf(resource, body.metadata.namespace);
    const created: Body = successOf(await this.#client.send({ method: 'POST', path, body }));
    if (body.status !== undefined && resource !== 'nodes') await this.setStatus([resource, body], body.status);
    return created;
  }

  async setStatus(item: Item, status: object): Promise<void> {
    const [path, contentType] = [`${pathOf(item)}/status`, 'application/merge-patch+json'];
    successOf(await this.#client.send({ method: 'PATCH', path, contentType, body: { status } }));
  }

  get(item: Item): Promise<Body> {
    return this.#client.get(pathOf(item));
  }

  async podsOn(node: string): Promise<readonly Body[]> {
    const list: Body = await this.#client.get(`/api/v1/pods?fieldSelector=spec.nodeName%3D${node}`);
    return list.items;
  }

  remove(item: Item): Promise<void> {
    return this.#delete(pathOf(item));
  }

  removeAll(resource: string, namespace?: string): Promise<void> {
    return this.#delete(collectionOf(resource, namespace));
  }

  close(): void {
    this.#client.close();
  }

  async #delete(path: string): Promise<void> {
    successOf(await this.#client.send({ method: 'DELETE', path }));
  }
}

function collectionOf(resource: string, namespace: string | undefined): string {
  const version = VERSIONS[resource];
  return `${version ? `/apis/${version}` : '/api/v1'}${namespace ? `/namespaces/${namespace}` : ''}/${resource}`;
}

const pathOf = ([resource, { metadata }]: Item): string =>
  `${collectionOf(resource, metadata.namespace)}/${metadata.name}`;
