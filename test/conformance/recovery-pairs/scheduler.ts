import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { type Machine, WAIT } from '../../kit/masters.ts';
import { output, type Running } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import { SCHEDULER } from '../kube-components/kit.ts';
import { type Cluster, type Observer, untilRestorable } from './observer.ts';

const PODS = '/api/v1/namespaces/default/pods';

/** Creates the node to which all Pods are bound. */
export const createNode = (master: Machine): Promise<string> =>
  create(master, [{ kind: 'Node', metadata: { name: 'node' }, status: { allocatable: { pods: '1000' } } }]);

/**
 * Checks that a real kube-scheduler, whose cache has lost Pods, binds new ones, and that a watch from a lost revision
 * expires. A scheduler that has listed again several times backs off for up to a minute, so each step has its own.
 */
export function observeScheduler(t: TestContext, { machines, network }: Cluster, step: number): Observer {
  const [, second, third] = machines;
  const args = [`--kubeconfig=${second.dataDir}/kubeconfig`, '--leader-elect=false', '--secure-port=0', '--v=4'];
  const scheduler = network.outside.start(SCHEDULER ?? assert.fail('there is no kube-scheduler'), args);
  t.after(() => scheduler.stop('SIGKILL'));
  let seen = 0;
  return {
    name: 'kube-scheduler',
    async withoutFirst() {
      await schedulePods(second, `lost-${step}`, scheduler);
      seen = await untilRestorable(second);
      // It keeps its cache and its revisions, but does not back off during the outage.
      scheduler.child.kill('SIGSTOP');
    },
    async afterRecovery() {
      scheduler.child.kill('SIGCONT');
      await schedulePods(second, `new-${step}`, scheduler);
      assert.match(
        await output(third.kubectl(`get --raw ${PODS}?watch=1&timeoutSeconds=30&resourceVersion=${seen}`)),
        /"code":410/,
      );
    },
  };
}

function create(master: Machine, objects: readonly object[]): Promise<string> {
  const input = objects.map((object) => JSON.stringify({ apiVersion: 'v1', ...object })).join('\n');
  return output(master.kubectl('create --validate=false -f -', { input }));
}

async function schedulePods(master: Machine, prefix: string, { child, errors }: Running): Promise<void> {
  const spec = { containers: [{ name: 'app', image: 'app' }], tolerations: [{ operator: 'Exists' }] };
  const pods = Array.from({ length: 10 }, (_, i) => ({ kind: 'Pod', metadata: { name: `${prefix}-${i}` }, spec }));
  await create(master, pods);
  const areBound = async (): Promise<boolean> => {
    const { code, body } = await master.send('GET', `${PODS}?fieldSelector=spec.nodeName%3D`);
    assert.equal(code, 200, JSON.stringify(body));
    return body.items.length === 0;
  };
  const about = (): string =>
    `kube-scheduler (${child.exitCode ?? child.signalCode ?? 'running'}): ${errors().slice(-30_000)}`;
  await eventually('every Pod has a node', areBound, { ...WAIT, everyMs: 500, about });
}
