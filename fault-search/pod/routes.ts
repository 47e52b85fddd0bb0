import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { LOCAL_PORT } from '../../apiserver/api/simulation.ts';
import { type KubeClient, successOf } from '../../kube-client/client.ts';
import { type JsonObject, objectsAt, type Snapshot, textAt } from '../state/entry.ts';
import { POD_LIMITS } from './limits.ts';
import type { LocalPod } from './local-pod.ts';
import { selects, servicesCalledBy } from './manifests.ts';
import { splice } from './sockets.ts';

/** Routes the API servers' calls of a Deployment's webhooks to the replicas of the program. */
export class WebhookRoutes {
  readonly #api: KubeClient;
  readonly #deployment: JsonObject;
  /** The listener on this machine for each target port. */
  readonly #servers = new Map<string, Promise<Server>>();
  /** The ready Pods with their connections. */
  readonly #ready = new Map<LocalPod, Set<Socket>>();
  #isClosed = false;

  constructor(api: KubeClient, deployment: JsonObject) {
    this.#api = api;
    this.#deployment = deployment;
  }

  /** Adds a Pod to the endpoints, or removes it and closes its connections. */
  setReady(pod: LocalPod, isReady: boolean): void {
    const sockets = this.#ready.get(pod) ?? new Set();
    if (isReady) this.#ready.set(pod, sockets);
    else if (this.#ready.delete(pod)) for (const socket of sockets) socket.destroy();
  }

  /** Points the Services of the webhooks at this machine. Errors: StatusError. */
  async update(objects: Snapshot): Promise<void> {
    const called = new Set(objects.flatMap(({ body }) => servicesCalledBy(body)));
    for (const { kind, namespace, name, body } of objects) {
      if (kind !== 'Service' || !called.has(`${namespace}/${name}`) || !selects(body, this.#deployment)) continue;
      if (this.#isClosed) return;
      const pairs = objectsAt(body, 'spec', 'ports').map(
        async ({ port, targetPort }) => `${port}=${await this.#listen(String(targetPort))}`,
      );
      const routes = (await Promise.all(pairs)).join(',');
      if (textAt(body, 'metadata', 'annotations', LOCAL_PORT) === routes) continue;
      const answer = await this.#api.send({
        method: 'PATCH',
        path: `/api/v1/namespaces/${namespace}/services/${name}`,
        contentType: 'application/merge-patch+json',
        body: { metadata: { annotations: { [LOCAL_PORT]: routes } } },
        repeatable: true,
        persistent: true,
        timeoutMs: POD_LIMITS.listenMs,
      });
      successOf(answer);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([...this.#servers.values()].map(async (server) => (await server).close()));
  }

  async #listen(target: string): Promise<number> {
    let listening = this.#servers.get(target);
    if (listening === undefined) {
      const server = createServer((client) => void this.#forward(client, target)).on('error', () => undefined);
      listening = once(server.listen(0, '127.0.0.1'), 'listening').then(() => server);
      this.#servers.set(target, listening);
    }
    return ((await listening).address() as AddressInfo).port;
  }

  /** A call waits for a replica that is starting, because a workload that fails would prove nothing. */
  async #forward(client: Socket, target: string): Promise<void> {
    client.on('error', () => undefined);
    const endMs = performance.now() + POD_LIMITS.listenMs;
    while (!this.#isClosed && !client.destroyed && performance.now() < endMs) {
      for (const [pod, sockets] of this.#ready) {
        const socket = await pod.dial(target);
        if (socket === undefined) continue;
        sockets.add(socket.on('close', () => sockets.delete(socket)));
        return splice(client, socket);
      }
      await sleep(POD_LIMITS.retryMs);
    }
    client.destroy();
  }
}
