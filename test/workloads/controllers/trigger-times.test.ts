import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Service } from '../../../apiserver/api/core/service.ts';
import { TRIGGER_TIME, TriggerTimes, withTriggerTime } from '../../../workloads/controllers/network/trigger-times.ts';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

const at = (second: number): string => `2026-01-01T00:00:${String(second).padStart(2, '0')}Z`;
const service = (second: number): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'shop', name: 'web', creationTimestamp: at(second) },
  spec: {},
  status: { loadBalancer: {} },
});
/** Returns Pods by the second at which their readiness changed; undefined if it is unknown. */
const pods = (seconds: Readonly<Record<string, number | undefined>>): readonly Pod[] =>
  Object.entries(seconds).map(([name, second]) => {
    const ready = { type: 'Ready', status: 'True', lastProbeTime: null, lastTransitionTime: at(second ?? 0) };
    const status = second === undefined ? {} : { conditions: [ready] };
    return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers: [] }, status };
  });

it('endpoints are written for the earliest change since the last time', () => {
  const times = new TriggerTimes();
  const steps: readonly (readonly [what: string, created: number, ready: Parameters<typeof pods>[0], time?: number])[] =
    [
      ['a new Service counts, not its Pods', 10, { a: 5 }, 10],
      ['nothing changed', 10, { a: 5 }],
      ['the earlier one of two Pods', 10, { a: 5, b: 21, c: 20, d: undefined }, 20],
      ['one Pod changed', 10, { a: 30, b: 21, c: 20 }, 30],
      ['a Pod that is gone has no time', 10, { b: 21 }],
      ['a Service with the same name', 40, { b: 21 }, 40],
    ];
  for (const [what, created, ready, time] of steps)
    assert.equal(times.next(service(created), pods(ready)), time === undefined ? undefined : at(time), what);
  times.forget({ namespace: 'shop', name: 'web' });
  assert.equal(times.next(service(40), pods({ b: 50 })), at(40), 'a forgotten Service is new');
});

it('the time of an earlier change does not stay', () => {
  assert.deepEqual(withTriggerTime({ [TRIGGER_TIME]: at(1), note: 'x' }, at(2)), { [TRIGGER_TIME]: at(2), note: 'x' });
  assert.deepEqual(withTriggerTime({ [TRIGGER_TIME]: at(1), note: 'x' }, undefined), { note: 'x' });
});

it('Endpoints and EndpointSlices record the change that triggered them', async () => {
  type Body = Answer['body'];
  // Without a node, the Pod has the state that is written here.
  const cluster = await Workloads.start(0);
  try {
    const core = '/api/v1/namespaces/default';
    const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=team%3Dx';
    const settled = async (addresses: number, time: string | undefined): Promise<void> => {
      const isTold = (one: Body): boolean => one?.metadata.annotations?.[TRIGGER_TIME] === time;
      const count = (one: Body): number => one?.subsets?.[0]?.addresses?.length ?? 0;
      await cluster.until(
        `${core}/endpoints/web`,
        (one) => count(one) === addresses && isTold(one),
        `Endpoints: ${time}`,
      );
      const holds = ({ items }: Body): boolean =>
        items.length === 1 && (items[0].endpoints ?? []).length === addresses && isTold(items[0]);
      await cluster.until(slices, holds, `EndpointSlice: ${time}`);
    };
    const { metadata } = await cluster.create(`${core}/services`, {
      metadata: { name: 'web', labels: { team: 'x' } },
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    });
    await settled(0, metadata.creationTimestamp);
    const containers = [{ name: 'main', image: 'x' }];
    await cluster.create('/api/v1/nodes', { metadata: { name: 'idle' } });
    await cluster.create(`${core}/pods`, {
      metadata: { name: 'a', labels: { app: 'web' } },
      spec: { nodeName: 'idle', containers },
    });
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2030-01-01T02:00:05+02:00' }];
    const status = { phase: 'Running', podIP: '10.1.2.3', podIPs: [{ ip: '10.1.2.3' }], conditions };
    await cluster.patch(`${core}/pods/a/status`, { status });
    await settled(1, '2030-01-01T00:00:05Z');
    await cluster.remove(`${core}/pods/a`, { gracePeriodSeconds: 0 });
    await settled(0, undefined);
  } finally {
    await cluster.close();
  }
});
