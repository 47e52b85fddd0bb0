import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import {
  AlarmAction,
  AlarmType,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  type RequestOp,
} from '../../proto/gen/etcd.ts';
import { destroyClusters, RealCluster, runningCluster } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 60_000 };
const CONFIG = {
  quotaBytes: 100_000,
  reserve: { coversKey: (key: string) => key.startsWith('/own/'), sizeBytes: 50_000, maxLeaseSeconds: 60 },
};
const FULL = { code: 'NO_SPACE' };
const ALARM = { action: AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE };

const request = (key: string, sizeBytes = 1) => ({ ...EMPTY_PUT_REQUEST, key, value: new Uint8Array(sizeBytes) });
const txn = (success: RequestOp[], failure: RequestOp[] = []) => ({ compare: [], success, failure });
const put = (key: string): RequestOp => ({ request: { case: 'requestPut', requestPut: request(key) } });
const nested = (op: RequestOp): RequestOp => ({ request: { case: 'requestTxn', requestTxn: txn([op]) } });
const remove = (key: string, rangeEnd: string): RequestOp => ({
  request: { case: 'requestDeleteRange', requestDeleteRange: { ...EMPTY_DELETE_RANGE_REQUEST, key, rangeEnd } },
});

/** Returns how many values of 10 kB fit. */
async function fill(kv: KvClient, prefix: string): Promise<number> {
  let count = 0;
  await assert.rejects(async () => {
    for (; count < 100; count++) await kv.put(request(prefix + count, 10_000));
  }, FULL);
  return count;
}

test('a full store accepts only the writes that the reserve covers, until that is used up', TIMEOUT, async () => {
  const cluster = await runningCluster(1, CONFIG);
  const kv = cluster.public('m1');
  assert.equal(await fill(kv, '/other/'), 9);
  await kv.leaseGrant({ ID: 0n, TTL: 60 });
  await kv.txn(txn([nested(put('/own/a')), remove('/own/b', '/own0')]));
  await assert.rejects(kv.leaseGrant({ ID: 0n, TTL: 61 }), FULL);
  for (const other of [put('/own'), nested(put('/other'))])
    await assert.rejects(kv.txn(txn([put('/own/a')], [other])), FULL);
  assert.equal(await fill(kv, '/own/'), 5);
  assert.equal(cluster.events.get('m1')?.filter(({ type }) => type === 'alarm').length, 1);
});

test('a store far above a lowered quota has the whole reserve', TIMEOUT, async () => {
  const config = { ...CONFIG };
  const cluster = await runningCluster(1, config);
  await fill(cluster.client('m1'), '/other/');
  await cluster.member('m1').stop();
  config.quotaBytes = 1_000;
  await cluster.start();
  assert.equal(await fill(cluster.client('m1'), '/own/'), 4);
});

test('the alarm holds for concurrent writes, and a member that was down follows', TIMEOUT, async () => {
  const cluster = await RealCluster.create(3, CONFIG);
  await cluster.start();
  await cluster.client('m3').alarm(ALARM);
  await cluster.member('m3').stop();
  const write = async (name: string): Promise<void> => {
    const kv = cluster.client(name);
    for (let i = 0; i < 50; i++)
      await Promise.all([kv.put(request(`/own/${name}`)), assert.rejects(kv.put(request('/other')), FULL)]);
  };
  await Promise.all(['m1', 'm2', 'm1', 'm2'].map(write));
  await cluster.start('m3');
  for (const member of cluster.members.values()) {
    await member.readBarrier(member.deadline());
    assert.equal(member.machine.revision, 201);
    assert.deepEqual(member.machine.alarms(AlarmType.NONE), [{ memberID: 1n, alarm: ALARM.alarm, automatic: false }]);
  }
});
