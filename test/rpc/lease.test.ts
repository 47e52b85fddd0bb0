import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { StoreError } from '../../base/store-error.ts';
import { LeaseService } from '../../proto/gen/etcd.ts';
import { leaseService } from '../../rpc/lease.ts';
import { fakeKv } from './fake-kv.ts';

/** Sends `count` renewals on a stream that stays open. The test finishes those that have reached the store. */
function renew(count: number) {
  const method = LeaseService.LeaseKeepAlive;
  const running: ((error?: StoreError) => void)[] = [];
  const kv = fakeKv({
    leaseKeepAlive: (ID) =>
      new Promise((resolve, reject) => {
        running.push((error) => (error ? reject(error) : resolve({ header: undefined, ID, TTL: 5 })));
      }),
  });
  const handler = leaseService(kv).find(({ path }) => path === method.path);
  assert.ok(handler?.type === 'bidi');
  const requests = new PassThrough({ objectMode: true });
  for (let id = 0; id < count; id++) requests.write(method.encodeRequest({ ID: BigInt(id) }));
  const answers: number[] = [];
  const done = handler.call(
    requests,
    { write: (bytes) => void answers.push(Number(method.decodeResponse(bytes).ID)) },
    { signal: new AbortController().signal, metadata: () => undefined },
  );
  return { requests, running, answers, done };
}

test('the renewals of a stream run a thousand at a time, and are answered in order', async () => {
  const { requests, running, answers, done } = renew(2500);
  requests.end();
  for (const expected of [1000, 1000, 500]) {
    await settled();
    assert.equal(running.length, expected);
    for (const finish of running.splice(0).reverse()) finish();
  }
  await done;
  assert.deepEqual(answers, [...Array(2500).keys()]);
});

test('a failed renewal ends an open stream after the earlier responses', async () => {
  const { running, answers, done } = renew(3);
  await settled();
  running[2]?.();
  running[1]?.(new StoreError('TIMEOUT'));
  running[0]?.();
  await assert.rejects(done, { code: 'TIMEOUT' });
  await settled();
  assert.deepEqual(answers, [0]);
});
