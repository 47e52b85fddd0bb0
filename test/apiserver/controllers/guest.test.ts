import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import fc from 'fast-check';
import { type ConfigMap, configMap } from '../../../apiserver/api/core/config-map.ts';
import { namespace } from '../../../apiserver/api/core/namespace.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import { isAlreadyThere } from '../../../apiserver/controller-api/calls.ts';
import { defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { atStart, prepared } from '../../../apiserver/controller-api/watches.ts';
import { GUEST_LIMITS } from '../../../apiserver/controller-runner/process/limits.ts';
import { Outbox } from '../../../apiserver/controller-runner/process/outbox.ts';
import type { HostBatch } from '../../../apiserver/controller-runner/process/protocol.ts';
import type { GuestProcess } from '../../../apiserver/controller-runner/process/session.ts';
import { shareValues } from '../../../apiserver/controller-runner/process/shared-values.ts';
import { at, type Json } from '../../../apiserver/scheme/json.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
} from '../../../proto/gen/etcd.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { eventually } from '../../kit/wait.ts';
import { HandClock } from '../../member/hand-clock.ts';
import { startLocalGuest } from '../kit/guest.ts';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const WAIT = { timeoutMs: 60_000, everyMs: 10 };

/** One run of the guest. It shares this process, so that the test can use a controller's tools. */
interface Run {
  readonly client: ApiClient;
  readonly tools: Tools;
  crash(): void;
}

describe('controllers in a guest', () => {
  const kv = new MemoryKv();
  const runs: Run[] = [];
  const errors: string[] = [];
  let server: WholeServer;
  let run: Run;
  let preparations = 0;

  function spawnGuest(): GuestProcess {
    const controllers = (client: ApiClient) => {
      const crash = (): void => guest.exit({ reason: 'crashed' });
      const reconcile = async (_: unknown, tools: Tools): Promise<void> => void runs.push({ client, tools, crash });
      const watches = [prepared(atStart, namespace, () => void preparations++)];
      return [{ record: defineController({ name: 'probe', watches, reconcile }) }];
    };
    const guest = startLocalGuest({ controllers });
    return guest;
  }

  before(async () => {
    const error = ({ reason }: { reason?: unknown }, message: string): void =>
      void errors.push(`${message}: ${reason}`);
    server = await startWholeServer({
      kv,
      controllersProcess: { spawn: spawnGuest },
      logger: { info() {}, warn() {}, error },
    });
    run = await eventually('the controller runs', async () => runs[0], WAIT);
  });
  after(() => server.close());

  it('read kinds that they do not watch, without managedFields, and the values of ConfigMaps only on request', async () => {
    const { body } = await server.send('POST', MAPS, { metadata: { name: 'read' }, data: { text: 'größe ✓' } });
    const { managedFields, ...metadata } = body.metadata;
    assert.equal(managedFields.length, 1);
    await run.tools.fresh(configMap);
    assert.deepEqual(run.tools.get(configMap, 'default', 'read'), { ...body, metadata, data: { text: '' } });
    assert.deepEqual((await run.tools.live(configMap, 'default', 'read'))?.data, body.data);
  });

  it('keep the values that a summary omits when they update an object', async () => {
    const seen = run.tools.get(configMap, 'default', 'read') ?? assert.fail();
    const { data } = await run.tools.update<ConfigMap>(configMap, seen, (draft) => {
      draft.data = { ...draft.data, more: 'x' };
    });
    assert.deepEqual(data, { text: 'größe ✓', more: 'x' });
  });

  it('lose no update to a concurrent one, and keep the managers of other fields', async () => {
    const object = { metadata: { name: 'count', labels: { a: 'b' } }, data: { n: '0' }, binaryData: { x: 'eA==' } };
    const { body: seen } = await server.send('POST', `${MAPS}?fieldManager=author`, object);
    const increment = (draft: ConfigMap): void => {
      draft.data = { n: String(Number(draft.data?.['n']) + 1) };
      draft.metadata.annotations = { by: 'probe' };
      delete draft.binaryData;
    };
    await Promise.all(Array.from({ length: 6 }, () => run.tools.update(configMap, seen, increment)));
    const { body } = await server.send('GET', `${MAPS}/count`);
    assert.deepEqual([body.data, body.binaryData], [{ n: '6' }, undefined]);
    const managers = body.metadata.managedFields.map(({ manager }: { manager: string }) => manager);
    assert.deepEqual(managers.sort(), ['author', 'kube-apiserver']);
  });

  it('get only the version of a brief write, also after a conflict', async () => {
    const object = { metadata: { namespace: 'default', generateName: 'brief-' }, data: { text: '' } };
    const created = await run.tools.create(configMap, object, { isBrief: true });
    const read = async () => (await server.send('GET', `${MAPS}/${created.metadata.name}`)).body;
    const seen = await read();
    assert.deepEqual(created, {
      metadata: { name: seen.metadata.name, resourceVersion: seen.metadata.resourceVersion },
    });
    const append = (draft: ConfigMap): void => {
      draft.data = { text: `${draft.data?.['text']}x` };
    };
    const written = await Promise.all(
      [1, 2, 3].map(() => run.tools.update(configMap, seen, append, { isBrief: true })),
    );
    const { data, metadata } = await read();
    assert.deepEqual(data, { text: 'xxx' });
    assert.deepEqual(
      written.filter((one) => one.metadata.resourceVersion === metadata.resourceVersion),
      [{ metadata: { name: metadata.name, resourceVersion: metadata.resourceVersion } }],
    );
  });

  it('get the errors of the API', async () => {
    const metadata = { namespace: 'default', name: 'taken' };
    await run.tools.create(configMap, { metadata });
    await assert.rejects(run.tools.create(configMap, { metadata }), isAlreadyThere);
    const other = { metadata: { ...metadata, uid: 'of-another-object' } };
    await assert.rejects(
      run.tools.update(configMap, other, () => undefined),
      { code: 404 },
    );
  });

  it('cannot list a namespace while it has an unreadable object', async () => {
    const key = '/registry/configmaps/default/damaged';
    const failure = (): unknown => {
      try {
        return void run.tools.list(configMap, 'default');
      } catch (error) {
        return error;
      }
    };
    await kv.put({ ...EMPTY_PUT_REQUEST, key, value: Buffer.from('not JSON') });
    await run.tools.fresh(configMap);
    assert.match(String(failure()), /damaged" cannot be read/);
    assert.doesNotThrow(() => run.tools.list(configMap, 'kube-system'));
    const requestDeleteRange = { ...EMPTY_DELETE_RANGE_REQUEST, key };
    await kv.txn({
      compare: [],
      success: [{ request: { case: 'requestDeleteRange', requestDeleteRange } }],
      failure: [],
    });
    await eventually('the list succeeds', async () => failure() === undefined, WAIT);
  });

  it('see custom resources come and go', async () => {
    const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    const schema = { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer' } } } };
    const versions = [{ name: 'v1', served: true, storage: true, schema }];
    const spec = { group: 'acme.io', scope: 'Namespaced', names: { plural: 'boats', kind: 'Boat' }, versions };
    await server.send('POST', crds, { metadata: { name: 'boats.acme.io' }, spec });
    const boats = await eventually('it is served', async () => run.client.namespacedObjects('acme.io', 'boats'), WAIT);
    assert.equal(
      run.client.discovery.lookupKind('acme.io', 'v1', 'Boat')?.schema.properties?.['size']?.type,
      'integer',
    );
    await boats.ready();
    await server.send('DELETE', `${crds}/boats.acme.io`);
    const isGone = (): boolean => boats.closed.aborted && !run.client.discovery.lookup('acme.io', 'v1', 'boats');
    await eventually('it is gone', isGone, WAIT);
  });

  it('are started again after a crash, which is logged and counted', async () => {
    run.crash();
    const next = await eventually('the controller runs again', async () => runs[1], WAIT);
    assert.deepEqual(next.tools.get(configMap, 'default', 'count')?.metadata.labels, { a: 'b' });
    assert.deepEqual(errors, ['the process of the controllers failed: crashed']);
    const scrape = async (): Promise<string | undefined> => {
      const { body } = await server.send('GET', '/metrics');
      return body.includes('workqueue_work_duration_seconds_count{name="probe"} 1') ? body : undefined;
    };
    const metrics = await eventually("the guest's queue is exported", scrape, WAIT);
    assert.match(metrics, /^keelson_controller_restarts_total 1$/m);
    assert.match(metrics, /^workqueue_depth\{name="crd-lifecycle"\}/m);
    assert.equal(metrics.match(/^# TYPE workqueue_depth gauge$/gm)?.length, 1);
  });

  it('are prepared again when the server loses the leadership, and run when it is back', async () => {
    const key = '/keelson/registry/controllers';
    const [held = assert.fail('no leader')] = (await kv.range({ ...EMPTY_RANGE_REQUEST, key })).kvs;
    const [before, { ID: lease }] = [preparations, await kv.leaseGrant({ TTL: 600 })];
    await kv.put({ ...EMPTY_PUT_REQUEST, key, value: Buffer.from('another'), lease });
    await kv.leaseRevoke({ ID: decodeKeyValue(held).lease });
    await eventually('the controller is prepared', async () => preparations > before, WAIT);
    await server.send('POST', MAPS, { metadata: { name: 'meanwhile' } });
    assert.equal(runs.length, 2);
    await kv.leaseRevoke({ ID: lease });
    const next = await eventually('the controller runs again', async () => runs[2], WAIT);
    await next.tools.fresh(configMap);
    assert.ok(next.tools.get(configMap, 'default', 'meanwhile'));
    assert.equal(preparations, before + 1);
  });
});

it('the outbox sends a bounded number of batches until they are acknowledged', async () => {
  const batches: HostBatch[] = [];
  const outbox = new Outbox({ send: (batch) => void batches.push(batch), listen() {} }, machineClock);
  const { batchBytes, openBatches } = GUEST_LIMITS;
  for (let revision = 0; revision < openBatches + 2; revision++)
    outbox.send({ type: 'put', feed: 1, revision }, Buffer.alloc(batchBytes, revision));
  const settle = async (): Promise<readonly number[]> => {
    for (let i = 0; i < 4 * openBatches; i++) await turn();
    return [batches.length, outbox.backlogBytes];
  };
  assert.deepEqual(await settle(), [openBatches, 2 * batchBytes]);
  outbox.acknowledge(1);
  assert.deepEqual(await settle(), [openBatches + 1, batchBytes]);
  for (const [i, { bodies }] of batches.entries()) assert.equal(bodies.at(-1), i);
});

it('the outbox gathers changes that are only observed, but delays no answer, full batch or lone change', async () => {
  const clock = new HandClock();
  const counts: number[] = [];
  const outbox = new Outbox({ send: ({ messages }) => void counts.push(messages.length), listen() {} }, clock);
  const { observedBatches, gatherMs, batchBytes } = GUEST_LIMITS;
  const sentAfter = async (act: () => void): Promise<readonly number[]> => {
    act();
    await turn();
    outbox.acknowledge(counts.length);
    return counts.splice(0);
  };
  const change = (sizeBytes = 1): void => outbox.send({ type: 'put', feed: 1, revision: 1 }, Buffer.alloc(sizeBytes));
  const wait = (): void => clock.pass(gatherMs);
  for (let i = 0; i < observedBatches; i++) assert.deepEqual(await sentAfter(change), [1]);
  const steps: readonly (readonly [act: () => void, batches: readonly number[]])[] = [
    [change, []],
    [change, []],
    [wait, [2]],
    [wait, []],
    [change, [1]],
    [() => change(batchBytes), [1]],
    [change, []],
    [() => outbox.send({ type: 'answer', id: 1, value: null }), [2]],
    [change, [1]],
  ];
  for (const [i, [act, batches]] of steps.entries()) assert.deepEqual(await sentAfter(act), batches, `step ${i}`);
});

it('sharing values changes no value, and keeps one copy of equal parts', () => {
  const { json } = fc.letrec<{ json: Json }>((tie) => ({
    json: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, 1, 'a'),
      fc.array(tie('json'), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom('a', 'b', 'toString', '__proto__'), tie('json'), { maxKeys: 2 }),
    ),
  }));
  const decode = (value: Json, first?: Json, second?: Json): Json =>
    shareValues(JSON.parse(JSON.stringify(value)), first, second);
  fc.assert(
    fc.property(json, json, json, (value, first, second) => {
      assert.equal(JSON.stringify(decode(value, decode(first), decode(second))), JSON.stringify(value));
    }),
    { numRuns: 500 },
  );
  const model = decode({ name: 'a', spec: { ports: [80] } });
  const next = decode({ name: 'b', spec: { ports: [80] } }, model);
  assert.equal(at(next, 'spec'), at(model, 'spec'));
  assert.ok(Object.isFrozen(next));
});
