import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { connectKvClient } from '../../client/grpc-client.ts';
import { EMPTY_PUT_REQUEST, EMPTY_WATCH_CREATE_REQUEST } from '../../proto/gen/etcd.ts';
import { client as program, temporaryFolder } from '../kit/cluster.ts';
import { type Store, startKeelson, startRealEtcd } from '../kit/etcd.ts';
import { start } from '../kit/process.ts';

/**
 * Go's gRPC pings after DATA, once per round trip, on both ends of a connection. Neither may close a busy connection.
 */

const TIMEOUT = { timeout: 120_000 };
const EVENTS = 8_000;
const KEY = 'pinged';

/** Puts four at a time, as fast as the store answers. */
async function putAll(store: Store): Promise<void> {
  const client = connectKvClient({ endpoints: store.clientUrls });
  try {
    for (let i = 0; i < EVENTS; i += 4)
      await Promise.all([0, 1, 2, 3].map(() => client.put({ ...EMPTY_PUT_REQUEST, key: KEY })));
  } finally {
    await client.close();
  }
}

async function withStore(store: (folder: string) => Promise<Store>, use: (store: Store) => Promise<void>) {
  const folder = await temporaryFolder();
  const started = await store(folder.path);
  try {
    await use(started);
  } finally {
    await started.stop();
    await folder.remove();
  }
}

suite('the pings of Go', () => {
  test('etcdctl watches a busy key of Keelson on one connection', TIMEOUT, async () => {
    await withStore(
      (folder) => startKeelson(folder, 1),
      async (store) => {
        // With --debug it logs the state of its connection.
        const watch = start(program('ETCDCTL'), ['--endpoints', store.clientUrls.join(','), '--debug', 'watch', KEY]);
        try {
          await new Promise((resolve) => setTimeout(resolve, 1_000));
          await putAll(store);
          await new Promise((resolve) => setTimeout(resolve, 500));
          assert.equal(watch.output().match(/^PUT$/gm)?.length, EVENTS);
          assert.equal(watch.errors().match(/Subchannel Connectivity change to READY/g)?.length, 1);
        } finally {
          await watch.stop();
        }
      },
    );
  });

  test('a busy client of a real etcd keeps its connection and its watch', TIMEOUT, async () => {
    await withStore(
      (folder) => startRealEtcd(folder),
      async (store) => {
        const client = connectKvClient({ endpoints: store.clientUrls });
        try {
          const watch = client.watch();
          watch.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: KEY });
          assert.equal((await watch.next())?.[0]?.created, true);
          const puts = putAll(store);
          let events = 0;
          while (events < EVENTS) for (const response of (await watch.next()) ?? []) events += response.events.length;
          await puts;
          assert.equal(events, EVENTS);
          watch.close();
        } finally {
          await client.close();
        }
      },
    );
  });
});
