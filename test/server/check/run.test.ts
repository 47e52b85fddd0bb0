import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import type { Namespace } from '../../../apiserver/api/core/namespace.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { CheckApi } from '../../../server/check/api.ts';
import { createNamespace, NAMESPACES } from '../../../server/check/namespace.ts';
import { runCheck } from '../../../server/check/run.ts';
import { GREETING } from '../../../server/check/scripts.ts';
import { startWholeServer, type WholeServer } from '../../apiserver/kit/server.ts';
import { eventually } from '../../kit/wait.ts';

const OPTIONS = {
  nodes: [],
  sample: 20,
  image: 'busybox',
  pullPolicy: 'Always',
  timeoutMs: 600_000,
  print: () => undefined,
} as const;
const WAIT = { timeoutMs: 120_000, everyMs: 50 };

describe('a check on an API server with its controllers', () => {
  let server: WholeServer;
  let api: CheckApi;
  /** Returns the status that a kubelet gives a new Pod. */
  let statusOf: (pod: Pod) => object;

  const patch = (path: string, body: object) =>
    server.send('PATCH', path, body, { 'content-type': 'application/merge-patch+json' });
  const listOwn = async (): Promise<Namespace[]> =>
    (await server.send('GET', `${NAMESPACES}?labelSelector=check.keelson/run`)).body.items;
  const untilLeft = (names: string) =>
    eventually(
      'the cleanup',
      async () => (await listOwn()).map(({ metadata }) => metadata.name).join() === names,
      WAIT,
    );

  class WithKubelets extends CheckApi {
    override async create<T>(path: string, body: object): Promise<T> {
      const created = await super.create<T & Pod>(path, body);
      if (!path.endsWith('/pods')) return created;
      const own = `${path}/${created.metadata.name}`;
      await eventually('the scheduler', async () => (await this.read<Pod>(own))?.spec.nodeName, WAIT);
      await patch(`${own}/status`, { status: statusOf(created) });
      return created;
    }
    override readLog = async () => GREETING;
  }

  function succeed({ spec }: Pod): object {
    const { name, command = [] } = spec.containers?.[0] ?? assert.fail();
    if (name === 'server')
      return { phase: 'Running', podIP: '10.244.0.2', podIPs: [{ ip: '10.244.0.2' }, { ip: 'fd00::2' }] };
    const message = command
      .join()
      .match(/(?<=^series )\d+/gm)
      ?.join('\n');
    return { phase: 'Succeeded', containerStatuses: [{ name, state: { terminated: { exitCode: 0, message } } }] };
  }

  before(async () => {
    server = await startWholeServer({
      controllers: ['namespace-defaults', 'namespace-deletion', 'scheduler'],
    });
    api = new WithKubelets({ apiServers: { urls: [server.url], ca: server.tls.ca }, identity: server.tls });
    const status = { capacity: { cpu: '0', memory: '0', pods: '9' }, conditions: [{ type: 'Ready', status: 'True' }] };
    const spec = { unschedulable: true, taints: [{ key: 'a', effect: 'NoExecute' }] };
    for (const name of ['a', 'b']) await api.create('/api/v1/nodes', { metadata: { name }, spec, status });
  });
  after(() => {
    api.close();
    return server.close();
  });

  it('passes twice at once on tainted and cordoned nodes, and leaves nothing', async () => {
    statusOf = succeed;
    for (const { result, steps } of await Promise.all([runCheck(api, OPTIONS), runCheck(api, OPTIONS)])) {
      assert.equal(result, 'passed', JSON.stringify(steps));
      assert.deepEqual(
        steps.filter(({ passed }) => passed.join() !== 'a,b').map(({ step }) => step),
        ['dns'],
      );
    }
    await untilLeft('');
  });

  it("continues with the node's copy of the image after a failed pull", async () => {
    const failed = {
      phase: 'Failed',
      containerStatuses: [{ name: 'server', state: { waiting: { reason: 'ErrImagePull' } } }],
    };
    statusOf = (pod) => (pod.spec.containers?.[0]?.imagePullPolicy === 'Always' ? failed : succeed(pod));
    const { steps } = await runCheck(api, { ...OPTIONS, nodes: ['a'] });
    assert.deepEqual(
      steps.filter(({ result }) => result !== 'passed').map(({ step, result }) => `${step} ${result}`),
      ['pull failed', 'network skipped', 'packets skipped', 'dns skipped'],
    );
  });

  it('cleans up after a signal', async () => {
    const others = process.listeners('SIGINT');
    statusOf = () => {
      process.listeners('SIGINT').find((listener) => !others.includes(listener))?.('SIGINT');
      return {};
    };
    await assert.rejects(runCheck(api, { ...OPTIONS, nodes: ['a'] }), /interrupted/);
    assert.deepEqual(process.listeners('SIGINT'), others);
    await untilLeft('');
  });

  it('removes the namespaces of killed and expired runs', {
    skip: process.platform !== 'linux' && 'needs Linux',
  }, async () => {
    const killed = `${NAMESPACES}/${await createNamespace(api, 3600)}`;
    const owner = (await api.read<Namespace>(killed))?.metadata.annotations?.['check.keelson/process'] ?? '';
    await patch(killed, {
      metadata: { annotations: { 'check.keelson/process': owner.replace(/\d+$/, `${spawnSync('true').pid}`) } },
    });
    await createNamespace(api, -1);
    await untilLeft(await createNamespace(api, 3600));
  });
});
