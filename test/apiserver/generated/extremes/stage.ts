import assert from 'node:assert/strict';
import type { KubeObject } from '../../../../apiserver/scheme/json.ts';
import { run } from '../../../kit/process.ts';
import { poll } from '../../../kit/wait.ts';
import { CAPS, type Masters } from './masters.ts';
import { CONSUMERS, DEVICES, NEIGHBOURS, workload } from './specimens.ts';

const BYSTANDER = '/apis/apps/v1/namespaces/default/deployments';
const MAX_INT64 = 2n ** 63n - 1n;

/** The surroundings of the generated objects: their namespace and neighbours, and the workload of another tenant. */
export class Stage {
  readonly #masters: Masters;

  constructor(masters: Masters) {
    this.#masters = masters;
  }

  /** The bystander has a node of its own, since a workload without a quota may fill all others. */
  async prepare(): Promise<void> {
    await this.insist('PATCH', '/api/v1/nodes/node-1', {
      spec: { taints: [{ key: 'bystander', effect: 'NoSchedule' }] },
    });
    const place = {
      nodeSelector: { 'kubernetes.io/hostname': 'node-1' },
      tolerations: [{ key: 'bystander', operator: 'Exists' }],
    };
    await this.insist('POST', BYSTANDER, {
      metadata: { name: 'bystander' },
      spec: { revisionHistoryLimit: 0, ...workload('bystander', place) },
    });
    for (const [plural, spec] of Object.entries({ deviceclasses: {}, resourceslices: DEVICES }))
      await this.insist('POST', `/apis/resource.k8s.io/v1/${plural}`, { metadata: { name: 'any' }, spec });
  }

  async open(namespace: string): Promise<void> {
    await this.insist('POST', '/api/v1/namespaces', {
      metadata: { name: namespace, annotations: { 'simulation.keelson/ignore-missing': 'true' } },
    });
    await this.insist('GET', `/api/v1/namespaces/${namespace}/serviceaccounts/default`);
    await this.insist('POST', `/apis/apps/v1/namespaces/${namespace}/deployments`, NEIGHBOURS);
    // With these, admission adds up the resources of each Pod.
    await this.insist('POST', `/api/v1/namespaces/${namespace}/resourcequotas`, {
      metadata: { name: 'wide' },
      spec: { hard: { 'requests.storage': '1e100', 'requests.a.io/k1': '1e100' } },
    });
  }

  /** Creates the object that uses a generated one, if its kind needs one. */
  async addConsumer(
    kind: string,
    { namespace, name }: { readonly namespace: string; readonly name: string },
  ): Promise<void> {
    const [plural, spec] = CONSUMERS[kind]?.(name) ?? [];
    if (plural !== undefined)
      await this.insist('POST', `/api/v1/namespaces/${namespace}/${plural}`, { metadata: { name }, spec });
  }

  /** Replaces the bystander's Pod, which takes two controllers, the scheduler and a node. */
  async rollBystander(version: string): Promise<void> {
    const path = `${BYSTANDER}/bystander`;
    await this.insist('PATCH', path, { spec: { template: { metadata: { labels: { version } } } } });
    await until('the rollout of the bystander', async () => {
      const { text } = await this.#masters.send('GET', path);
      const { metadata, status } = JSON.parse(text);
      const counts = [status.replicas, status.updatedReplicas, status.readyReplicas];
      return (status.observedGeneration === metadata.generation && counts.every((count) => count === 1)) || text;
    });
  }

  /** Returns kubectl's errors for the objects of some collections and for those that controllers derive, or ''. */
  async findUnreadable(kubectl: string, namespace: string, collections: readonly string[]): Promise<string> {
    const broken = JSON.stringify({
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { deletionTimestamp: '+033715-01-01T00:00Z' },
    });
    assert.match(await this.#decode(kubectl, broken), /parsing time/, 'kubectl notices an unreadable object');
    const pods = `/api/v1/namespaces/${namespace}/pods`;
    await this.#masters.send('DELETE', `${pods}?labelSelector=app=neighbour&gracePeriodSeconds=${MAX_INT64}`);
    if (collections.includes(pods)) await this.#masters.send('DELETE', pods);
    const derived = [
      'api/v1 events',
      'api/v1 endpoints',
      'api/v1 resourcequotas',
      'api/v1 persistentvolumeclaims',
      'apis/apps/v1 replicasets',
      'apis/apps/v1 controllerrevisions',
      'apis/batch/v1 jobs',
      'apis/discovery.k8s.io/v1 endpointslices',
    ].map((one) => `/${one.replace(' ', `/namespaces/${namespace}/`)}`);
    const paths = new Set([...collections, pods, ...derived]);
    const lists = await Promise.all([...paths].map((path) => this.insist('GET', path)));
    return this.#decode(kubectl, lists.join('\n'));
  }

  /** Deletes the namespace and the objects at `paths`, by force where they wait for a finalizer or a grace period. */
  async clear(namespace: string, paths: readonly string[]): Promise<void> {
    const home = `/api/v1/namespaces/${namespace}`;
    await this.insist('DELETE', home);
    await Promise.all(paths.map((path) => this.#remove(path)));
    await until(`the deletion of the Pods in ${namespace}`, async () => {
      const items: readonly KubeObject[] = JSON.parse(await this.insist('GET', `${home}/pods?limit=200`)).items;
      await Promise.all(items.map(({ metadata }) => this.#remove(`${home}/pods/${metadata?.name}`)));
      return items.length === 0 || `${items[0]?.metadata?.name} is left`;
    });
  }

  async #remove(path: string): Promise<void> {
    const { text } = await this.#masters.send('DELETE', `${path}?gracePeriodSeconds=0&propagationPolicy=Background`);
    if (text.includes('"finalizers"')) await this.#masters.send('PATCH', path, { metadata: { finalizers: null } });
  }

  /** Unlike `get`, this command decodes its input into the types of client-go. It then skips what has no Pod template. */
  async #decode(kubectl: string, input: string): Promise<string> {
    const { kubeconfig } = this.#masters;
    const args = [`--kubeconfig=${kubeconfig}`, 'set', 'env', '--local', '--filename=-', '--output=name', 'A=b'];
    const { stderr } = await run(kubectl, args, { input, timeoutMs: CAPS.waitMs });
    return stderr
      .split('\n')
      .filter((line) => !line.includes('does not have a pod template'))
      .join('\n')
      .trim();
  }

  /** Repeats a request until it succeeds, and returns the response. */
  async insist(method: string, path: string, body?: object): Promise<string> {
    let last = '';
    await until(`${method} ${path}`, async () => {
      const { code, text } = await this.#masters.send(method, path, body);
      last = text;
      return code < 300 || text.includes('"AlreadyExists"') || text;
    });
    return last;
  }
}

/** Waits until `probe` returns true instead of a reason. Unlike `eventually`, it ends at the first error. */
export async function until(what: string, probe: () => Promise<true | string>): Promise<void> {
  let reason = '';
  const holds = async (): Promise<boolean> => {
    const state = await probe();
    if (state !== true) reason = state;
    return state === true;
  };
  const isMet = await poll(holds, { timeoutMs: CAPS.waitMs, everyMs: 200 });
  assert.ok(isMet, `not within ${CAPS.waitMs} ms: ${what}: ${reason.slice(-1000)}`);
}
