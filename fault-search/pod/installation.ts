import { dirname, join } from 'node:path';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Cluster } from '../../embed/keelson.d.ts';
import { KubeClient, successOf } from '../../kube-client/client.ts';
import { loadKubeconfig } from '../../kube-client/kubeconfig.ts';
import { CannotTest } from '../finding.ts';
import type { Observer } from '../observer.ts';
import { isPrepared } from '../prepare.ts';
import type { Launch } from '../replica.ts';
import type { Settings } from '../settings.ts';
import { type Entry, type Json, objectsAt, textAt, valueAt } from '../state/entry.ts';
import type { Timeline } from '../timeline.ts';
import { runsScript } from './container.ts';
import type { Isolation } from './isolation.ts';
import { POD_LIMITS } from './limits.ts';
import { LocalPod } from './local-pod.ts';
import { groupOf, nameOf, namespaceOf, ofKind, servicesCalledBy } from './manifests.ts';
import type { Release } from './release.ts';
import { WebhookRoutes } from './routes.ts';

/** The parts of a `Fixture` that an installation uses. */
export interface Site {
  readonly settings: Settings;
  readonly cluster: Cluster;
  readonly observer: Observer;
  readonly timeline: Timeline;
  pause(ms: number): Promise<void>;
}

/** A release in the cluster of one run. Its Deployment has simulated Pods, and each replica acts as one of them. */
export class Installation {
  readonly #site: Site;
  readonly #release: Release;
  readonly #isolation: Isolation;
  readonly #namespace: string;
  readonly #api: KubeClient;
  readonly #routes: WebhookRoutes;
  readonly #pods: LocalPod[] = [];
  /** The replicas share a ServiceAccount, so only their Authorization headers distinguish them. */
  readonly #replicas = new Map<string | undefined, string>();
  #unusedPods: Pod[] = [];

  constructor(site: Site, release: Release, isolation: Isolation) {
    const { apiServers, identity } = loadKubeconfig({ kubeconfig: site.cluster.kubeconfig }, {});
    this.#site = site;
    this.#release = release;
    this.#isolation = isolation;
    this.#namespace = namespaceOf(release.target.deployment);
    this.#api = new KubeClient(apiServers, identity, { timeoutMs: POD_LIMITS.setupMs });
    this.#routes = new WebhookRoutes(this.#api, release.target.deployment);
  }

  /** Applies the manifests, except those for add-ons that the cluster lacks. Errors: CannotTest. */
  async apply(): Promise<void> {
    const { cluster, settings } = this.#site;
    const { objects } = this.#release;
    const groups = new Set([
      '',
      ...objectsAt((await this.#api.get('/apis')) as Json, 'groups').map((group) => textAt(group, 'name')),
      ...ofKind(objects, 'CustomResourceDefinition').map((definition) => textAt(definition, 'spec', 'group')),
    ]);
    const unknown = new Set(objects.filter((object) => !groups.has(groupOf(object))).map(({ kind }) => kind));
    if (unknown.size > 0) settings.note(`left out, because no manifest defines the kind: ${[...unknown].join(', ')}`);
    const missing = settings.prepared ? objects.filter((object) => !isPrepared(object)) : objects;
    await cluster.apply(missing.filter((object) => groups.has(groupOf(object)))).catch((error: Error) => {
      throw new CannotTest(`--deploy: ${error.message}`);
    });
  }

  /** Waits for the Pods, and provides certificates and routes. Called after the setup commands. Errors: CannotTest. */
  async complete(): Promise<void> {
    const { observer } = this.#site;
    const { certificate: stringData, certificateSecrets } = this.#release;
    for (const name of certificateSecrets) {
      const body = { metadata: { name }, type: 'kubernetes.io/tls', stringData };
      const answer = await this.#api.send({
        method: 'POST',
        path: `/api/v1/namespaces/${this.#namespace}/secrets`,
        body,
      });
      if (answer.status !== 409) successOf(answer);
    }
    this.#unusedPods = await this.#awaitPods();
    await this.#routes.update(observer.snapshot());
  }

  /** Assigns a Pod to a replica, and returns how to run the program as its container. Errors: CannotTest. */
  async admit(replica: string, launch: Launch): Promise<Launch> {
    const { cluster, observer, settings } = this.#site;
    const { target, objects, certificate } = this.#release;
    const pod = this.#unusedPods.pop();
    const container = pod?.spec.containers?.find(({ name }) => name === target.container['name']);
    if (pod === undefined || container === undefined) throw new CannotTest(`no Pod has the container ${target.id}`);
    if (runsScript(container))
      settings.note(`${target.id} runs a shell script, so the program gets only its own arguments`);
    const token = await this.#requestToken(pod);
    this.#replicas.set(`Bearer ${token}`, replica);
    const local = new LocalPod(
      { pod, container, token, objects: observer.snapshot() },
      {
        isolation: this.#isolation,
        root: join(dirname(cluster.kubeconfig), replica),
        apiServer: { url: cluster.balancerUrl, ca: cluster.ca },
        certificate: objects.flatMap(servicesCalledBy).length > 0 ? certificate : {},
        overrides: settings.env,
      },
    );
    this.#pods.push(local);
    return { ...(await local.open(launch)), onReady: (isReady) => this.#routes.setReady(local, isReady) };
  }

  /** Returns the replica that sends this Authorization header. */
  replicaOf(authorization: string | undefined): string | undefined {
    return this.#replicas.get(authorization?.replace(/^bearer/i, 'Bearer'));
  }

  /** Follows a program that writes its own certificate or registers its own webhooks. */
  noteChange(entry: Entry): void {
    if (this.#pods.length === 0) return;
    this.#follow(entry).catch(({ message: text }: Error) =>
      this.#site.timeline.add({ kind: 'output', source: 'pod', text }),
    );
  }

  async close(): Promise<void> {
    await Promise.all([this.#routes.close(), ...this.#pods.map((pod) => pod.close())]);
    this.#api.close();
  }

  async #follow({ kind, namespace, body }: Entry): Promise<void> {
    const { observer } = this.#site;
    if (namespace === this.#namespace && (kind === 'Secret' || kind === 'ConfigMap'))
      for (const pod of this.#pods) pod.refresh(observer.snapshot());
    if (kind === 'Service' || servicesCalledBy(body).length > 0) await this.#routes.update(observer.snapshot());
  }

  async #awaitPods(): Promise<Pod[]> {
    const { observer, settings, timeline } = this.#site;
    const name = nameOf(this.#release.target.deployment);
    const endMs = timeline.clock.now() + settings.stepTimeoutMs;
    for (; ; await this.#site.pause(POD_LIMITS.retryMs)) {
      await observer.catchUp();
      const objects = observer
        .snapshot()
        .flatMap(({ namespace, body }) => (namespace === this.#namespace ? [body] : []));
      const ownedBy = (owners: readonly string[], kind: string): readonly Json[] =>
        ofKind(objects, kind).filter((one) =>
          owners.includes(textAt(objectsAt(one, 'metadata', 'ownerReferences')[0], 'name')),
        );
      const sets = ownedBy([name], 'ReplicaSet');
      const pods = ownedBy(sets.map(nameOf), 'Pod');
      const areRunning = pods.every((pod) => valueAt(pod, 'status', 'phase') === 'Running');
      const hasCa = ofKind(objects, 'ConfigMap').map(nameOf).includes('kube-root-ca.crt');
      if (pods.length === settings.replicas && areRunning && hasCa) return pods as unknown as Pod[];
      if (timeline.clock.now() < endMs) continue;
      const conditions = [...sets, ...pods].flatMap((one) => objectsAt(one, 'status', 'conditions'));
      const reason =
        conditions.map((one) => textAt(one, 'message')).find(Boolean) ?? 'they need the workload controllers';
      throw new CannotTest(`the Pods of Deployment ${name} did not start: ${reason}`);
    }
  }

  async #requestToken({ spec }: Pod): Promise<string> {
    const path = `/api/v1/namespaces/${this.#namespace}/serviceaccounts/${spec.serviceAccountName}/token`;
    const body = { spec: { expirationSeconds: POD_LIMITS.tokenSeconds } };
    return textAt(successOf(await this.#api.send({ method: 'POST', path, body })) as Json, 'status', 'token');
  }
}
