import assert from 'node:assert/strict';
import type { Cluster } from '../../../embed/keelson.d.ts';
import { startCluster } from '../../../embed/start-cluster.ts';
import { KubeClient } from '../../../kube-client/client.ts';
import { loadKubeconfig } from '../../../kube-client/kubeconfig.ts';
import type { Body } from '../kit.ts';

/** The kinds that histories have, with their versions. The judge compares all their objects. */
const VERSIONS = {
  Namespace: 'v1',
  PersistentVolume: 'v1',
  PersistentVolumeClaim: 'v1',
  ConfigMap: 'v1',
  Pod: 'v1',
  Service: 'v1',
  ServiceAccount: 'v1',
  Deployment: 'apps/v1',
  ReplicaSet: 'apps/v1',
  StatefulSet: 'apps/v1',
  ControllerRevision: 'apps/v1',
  Job: 'batch/v1',
  CronJob: 'batch/v1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  CustomResourceDefinition: 'apiextensions.k8s.io/v1',
  Database: 'example.com/v1',
} as const;

/** Identifies an object. The namespace of a cluster-scoped one is empty. */
export type Ref = readonly [kind: keyof typeof VERSIONS, namespace: string, name: string];

const pathOf = ([kind, namespace, name]: Ref): string =>
  `/${VERSIONS[kind] === 'v1' ? 'api' : 'apis'}/${VERSIONS[kind]}${namespace && `/namespaces/${namespace}`}/${kind.toLowerCase()}s${name && `/${name}`}`;

/** A seeded cluster with all controllers. A write may be rejected, because histories interfere with each other. */
export class Site {
  readonly cluster: Cluster;
  readonly #api: KubeClient;

  private constructor(cluster: Cluster) {
    const { apiServers, identity } = loadKubeconfig({ kubeconfig: cluster.kubeconfig });
    this.cluster = cluster;
    this.#api = new KubeClient(apiServers, identity, { timeoutMs: 120_000 });
  }

  static async start(seed: number): Promise<Site> {
    return new Site(await startCluster({ seed, flags: { 'etcd-compaction-interval': '0s' } }));
  }

  async stop(): Promise<void> {
    this.#api.close();
    await this.cluster.stop();
  }

  async get(ref: Ref): Promise<Body> {
    const { status, body } = await this.#api.send({ path: pathOf(ref) });
    return status === 200 ? body : undefined;
  }

  create([kind, namespace, name]: Ref, rest: object = {}, metadata: object = {}): Promise<void> {
    return this.#write('POST', [kind, namespace, ''], {
      apiVersion: VERSIONS[kind],
      kind,
      metadata: { name, ...metadata },
      ...rest,
    });
  }

  patch(ref: Ref, change: object): Promise<void> {
    return this.#write('PATCH', ref, change);
  }

  remove(ref: Ref, propagationPolicy = 'Background'): Promise<void> {
    return this.#write('DELETE', ref, { propagationPolicy });
  }

  /** Gives an object its owners. */
  async own(ref: Ref, owners: readonly Ref[], { controller = false } = {}): Promise<void> {
    const found = (await Promise.all(owners.map((owner) => this.get(owner)))).filter(Boolean);
    const ownerReferences = found.map(({ apiVersion, kind, metadata: { name, uid } }, i) => ({
      apiVersion,
      kind,
      name,
      uid,
      controller: controller && i === 0,
    }));
    await this.patch(ref, { metadata: { ownerReferences } });
  }

  /** Lets the controllers work, and returns the revision and all objects by UID. */
  async settle(ms: number): Promise<{ readonly revision: string; readonly objects: ReadonlyMap<string, Body> }> {
    await this.cluster.advance(ms);
    const objects = new Map<string, Body>();
    for (const kind of Object.keys(VERSIONS) as Ref[0][])
      for (const item of (await this.get([kind, '', '']))?.items ?? [])
        objects.set(item.metadata.uid, { ...item, kind });
    return { revision: String(((await this.#api.get('/keelson/v1/revert')) as Body).now.revision), objects };
  }

  async #write(method: string, ref: Ref, body: object): Promise<void> {
    const contentType = method === 'PATCH' ? 'application/merge-patch+json' : undefined;
    const answer = await this.#api.send({ method, path: `${pathOf(ref)}?fieldManager=user`, body, contentType });
    assert.ok(![400, 422].includes(answer.status), JSON.stringify(answer.body));
    await this.cluster.advance(0);
  }
}
