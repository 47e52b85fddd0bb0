import assert from 'node:assert/strict';
import { API_CONTROLLERS } from '../../../apiserver/controller-runner/names.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';
import { WORKLOAD_CONTROLLERS } from '../../../workloads/names.ts';
import { until } from '../../kit/wait.ts';
import { type Answer, startWholeServer, type WholeServer } from './server.ts';

type Body = Answer['body'];

/** An in-memory server with every controller and simulated nodes: the equivalent of `keelson up` in one process. */
export class Workloads {
  readonly #server: WholeServer;

  private constructor(server: WholeServer) {
    this.#server = server;
  }

  static async start(nodes = 3, features = BASELINE_FEATURES): Promise<Workloads> {
    const controllers = [...API_CONTROLLERS, ...WORKLOAD_CONTROLLERS];
    const cluster = new Workloads(await startWholeServer({ controllers, simulatedNodes: nodes, tuning: { features } }));
    await cluster.until('/api/v1/nodes', (list) => list?.items.length === nodes, 'all nodes exist');
    return cluster;
  }

  close(): Promise<void> {
    return this.#server.close();
  }

  async get(path: string): Promise<Body> {
    const { code, body } = await this.#server.send('GET', path);
    assert.equal(code, 200, `GET ${path}: ${JSON.stringify(body)}`);
    return body;
  }

  async create(path: string, object: object): Promise<Body> {
    const { code, body } = await this.#server.send('POST', path, object);
    assert.equal(code, 201, `POST ${path}: ${JSON.stringify(body)}`);
    return body;
  }

  /** Applies a merge patch. */
  async patch(path: string, change: object): Promise<Body> {
    const headers = { 'content-type': 'application/merge-patch+json' };
    const { code, body } = await this.#server.send('PATCH', path, change, headers);
    assert.equal(code, 200, `PATCH ${path}: ${JSON.stringify(body)}`);
    return body;
  }

  async remove(path: string, options?: object): Promise<Body> {
    const { code, body } = await this.#server.send('DELETE', path, options);
    assert.ok(code === 200 || code === 202, `DELETE ${path}: ${JSON.stringify(body)}`);
    return body;
  }

  /**
   * Polls `path` until `holds` returns true. Fails after 20 seconds, with the last state in the error. A missing object
   * is undefined.
   */
  async until(path: string, holds: (body: Body) => boolean, what: string): Promise<Body> {
    let last: Body;
    const isMet = async (): Promise<boolean> => {
      const { code, body } = await this.#server.send('GET', path);
      last = code === 200 ? body : undefined;
      return Boolean(holds(last)); // a predicate on an untyped body may return any value
    };
    await until(isMet, { what, everyMs: 20, about: () => `${path} is ${JSON.stringify(last)?.slice(0, 3_000)}` });
    return last;
  }

  /** The names of the events about an object, oldest first, as `reason: message`. */
  async events(name: string): Promise<readonly string[]> {
    const { items } = await this.get('/api/v1/namespaces/default/events');
    return items
      .filter((event: Body) => event.involvedObject.name === name)
      .map((event: Body) => `${event.reason}: ${event.message}`);
  }
}

/** A template that its simulated node runs quickly. */
export const template = (app: string, image: string, annotations: Record<string, string> = {}): object => ({
  metadata: { labels: { app }, annotations: { 'simulation.keelson/start-seconds': '0', ...annotations } },
  spec: { containers: [{ name: 'main', image }] },
});
