import assert from 'node:assert/strict';
import type { AuditEvent } from '../../apiserver/audit/event.ts';
import { API_CONTROLLERS } from '../../apiserver/controller-runner/names.ts';
import { memoryOfMember, startEmbeddedMember } from '../../embed/member.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { createMemoryNetwork } from '../../io/memory/network.ts';
import type { TxnRequest, TxnResponse } from '../../proto/gen/etcd.ts';
import { createLogger } from '../../server/process/log.ts';
import { WORKLOAD_CONTROLLERS } from '../../workloads/names.ts';
import { type Answer, startWholeServer, type WholeServer } from '../apiserver/kit/server.ts';
import { eventually } from '../kit/wait.ts';
import { comparable, isSettled, SHOP, SHOP_RESOURCES } from './shop.ts';

export type Body = Answer['body'];
type Parameters = Readonly<Record<string, string>>;

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const PATIENT = { timeoutMs: 60_000, everyMs: 50 };

/** A server with all controllers on a member in memory, which has a real history. */
export class PastCluster {
  readonly kv: KvClient;
  readonly audited: AuditEvent[] = [];
  /** Replaces the transactions of an undelete. */
  onWrite: ((send: () => Promise<TxnResponse>) => Promise<TxnResponse>) | undefined;
  readonly #closeMember: () => Promise<void>;
  #server: WholeServer | undefined;

  private constructor(kv: KvClient, closeMember: () => Promise<void>) {
    this.kv = kv;
    this.#closeMember = closeMember;
  }

  static async start(): Promise<PastCluster> {
    const place = { name: 'm1', dataDir: '/m1', clientUrl: 'http://127.0.0.1:0', memory: memoryOfMember() };
    const logger = createLogger({ level: 'error', format: 'json', outputs: ['stderr'] }, {});
    const member = await startEmbeddedMember(place, ['m1'], { network: createMemoryNetwork(), logger, io: {} });
    await member.ready;
    const cluster = new PastCluster(member.kv, () => member.close());
    const txn = (request: TxnRequest, options?: object): Promise<TxnResponse> => {
      const send = (): Promise<TxnResponse> => member.kv.txn(request, options);
      const isUndelete = request.failure.length === 0 && request.compare[0]?.key.startsWith('/registry/');
      return isUndelete && cluster.onWrite !== undefined ? cluster.onWrite(send) : send();
    };
    const kv = new Proxy(member.kv, {
      get: (target, name: keyof KvClient) => (name === 'txn' ? txn : target[name]?.bind(target)),
    });
    const record = async (events: readonly AuditEvent[]): Promise<boolean> => cluster.audited.push(...events) > 0;
    cluster.#server = await startWholeServer({
      kv,
      controllers: [...API_CONTROLLERS, ...WORKLOAD_CONTROLLERS],
      simulatedNodes: 2,
      admission: { enable: [], disable: [] },
      audit: {
        rules: ({ verb }) => ({
          level: verb === 'undelete' ? 'Metadata' : 'None',
          omitStages: [],
          omitManagedFields: false,
        }),
        openSink: () => ({ record, close: async () => undefined }),
      },
    });
    return cluster;
  }

  async close(): Promise<void> {
    await this.#server?.close();
    await this.#closeMember();
  }

  send(method: string, path: string, body?: unknown, headers?: Record<string, string>): Promise<Answer> {
    assert.ok(this.#server);
    return this.#server.send(method, path, body, headers);
  }

  /** Returns the body of a request that must succeed. A PATCH is a merge patch. */
  async ok(method: string, path: string, body?: unknown): Promise<Body> {
    const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : undefined;
    const answer = await this.send(method, path, body, headers);
    assert.ok(answer.code < 300, `${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  /** Sends a request about the past, as the administrator or as `user`. */
  ask(operation: string, parameters: Parameters, user?: string): Promise<Answer> {
    const path = `/keelson/v1/${operation}?${new URLSearchParams(parameters)}`;
    return this.send(
      operation === 'undelete' ? 'POST' : 'GET',
      path,
      undefined,
      user ? { 'impersonate-user': user } : {},
    );
  }

  /** Asserts that `ask` fails with this status code and message. */
  async rejects(code: number, message: RegExp, ...request: [string, Parameters, string?]): Promise<void> {
    const answer = await this.ask(...request);
    assert.equal(answer.code, code, JSON.stringify(answer.body));
    assert.match(answer.body.message, message);
  }

  /** Undeletes, and returns `resource/name outcome: notes` for each object. */
  async undelete(parameters: Parameters, user?: string): Promise<readonly string[]> {
    const { code, body } = await this.ask('undelete', parameters, user);
    assert.equal(code, 200, JSON.stringify(body));
    return body.objects.map(
      ({ resource, name, outcome, notes }: Body) => `${resource}/${name} ${[outcome, ...notes].join(': ')}`,
    );
  }

  until(path: string, holds: (body: Body) => boolean = Boolean): Promise<Body> {
    const check = async (): Promise<Body> => {
      const { code, body } = await this.send('GET', path);
      return holds(code === 200 ? body : undefined) ? body : undefined;
    };
    return eventually(`${path}: ${holds}`, check, PATIENT);
  }

  async remove(path: string, options?: object): Promise<void> {
    await this.ok('DELETE', path, options);
    await this.until(path, (body) => body === undefined);
  }

  async revision(): Promise<string> {
    return String((await this.kv.status()).header?.revision);
  }

  async namespace(name: string, labels: object = {}): Promise<void> {
    await this.ok('POST', '/api/v1/namespaces', { metadata: { name, labels } });
    await this.until(`/api/v1/namespaces/${name}/serviceaccounts/default`);
    await this.until(`/api/v1/namespaces/${name}/configmaps/kube-root-ca.crt`);
  }

  /** Gives a user verbs on resources of all groups, in a namespace or everywhere, and waits until they apply. */
  async grant(
    user: string,
    namespace: string,
    verbs: readonly string[],
    resources: readonly string[],
  ): Promise<string> {
    const name = `${user}-${verbs.join('-')}-${resources.join('-')}`.replaceAll('*', 'all');
    const [home, kind] =
      namespace === '' ? [`${RBAC}/cluster`, 'ClusterRole'] : [`${RBAC}/namespaces/${namespace}/`, 'Role'];
    await this.ok('POST', `${home}roles`, { metadata: { name }, rules: [{ apiGroups: ['*'], verbs, resources }] });
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind, name };
    await this.ok('POST', `${home}rolebindings`, {
      metadata: { name },
      roleRef,
      subjects: [{ kind: 'User', name: user }],
    });
    const spec = { user, resourceAttributes: { namespace, verb: verbs.at(-1), resource: resources.at(-1) } };
    const review = () => this.ok('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', { spec });
    await eventually(`${name} applies`, async () => (await review()).status.allowed || undefined, PATIENT);
    return `${home}rolebindings/${name}`;
  }

  async openShop(namespace: string): Promise<void> {
    await this.namespace(namespace);
    for (const [root, plural, object] of SHOP)
      await this.ok('POST', `${root}/namespaces/${namespace}/${plural}`, object);
  }

  /** Returns the application's objects, with its namespace and volume, once the controllers are done. */
  settled(namespace: string): Promise<Readonly<Record<string, Body>>> {
    const read = async (): Promise<Record<string, Body>> => {
      const objects: Record<string, Body> = {
        namespace: comparable(await this.ok('GET', `/api/v1/namespaces/${namespace}`)),
      };
      for (const [root, plural] of SHOP_RESOURCES)
        for (const item of (await this.ok('GET', `${root}/namespaces/${namespace}/${plural}`)).items)
          objects[`${plural}/${item.metadata.name}`] = comparable(item);
      for (const item of (await this.ok('GET', '/api/v1/persistentvolumes')).items)
        if (item.spec.claimRef?.namespace === namespace) objects['volume'] = comparable(item);
      return objects;
    };
    const check = async (): Promise<Record<string, Body> | undefined> => (isSettled(await read()) ? read() : undefined);
    return eventually(`the application in ${namespace} runs`, check, { ...PATIENT, everyMs: 200 });
  }
}
