import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Text } from '../../base/bytes.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';

const TIMEOUT = { timeout: 180_000 };
const MINUTE_MS = 60_000;

const WORKLOADS = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 4
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: nginx }] }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: tick }
spec:
  schedule: '*/5 * * * *'
  jobTemplate:
    spec: { template: { spec: { restartPolicy: Never, containers: [{ name: tick, image: busybox }] } } }
`;

/** Matches the objects that hold the keys and ports of this particular cluster. */
const OWN =
  /kube-root-ca\.crt|clustertrustbundles|extension-apiserver-authentication|default\/kubernetes$|^\/keelson\/registry\/controllers/;

/** Returns every stored object of a cluster after eleven minutes, with the revisions that wrote it. */
async function lifeOf(seed: number): Promise<readonly string[]> {
  const cluster = await startCluster({ seed, nodes: 2 });
  try {
    await cluster.apply(WORKLOADS);
    await cluster.advance(11 * MINUTE_MS);
    const minutes = (cluster.now().getTime() - Date.UTC(2026, 0, 1)) / MINUTE_MS;
    assert.equal(Math.floor(minutes), 11, 'time passes with advance alone');
    const store = connectKvClient({ endpoints: cluster.etcdEndpoints });
    const { kvs } = await store.range({ ...EMPTY_RANGE_REQUEST, key: '/', rangeEnd: '0' });
    await store.close();
    return kvs
      .map((bytes) => decodeKeyValue(bytes))
      .filter(({ key }) => !OWN.test(key))
      .map(({ key, createRevision, modRevision, value }) =>
        [key, createRevision, modRevision, utf8Text(value)].join(' '),
      );
  } finally {
    await cluster.stop();
  }
}

const podsOf = (objects: readonly string[]): readonly string[] =>
  objects.flatMap((object) => /^\/registry\/pods\/default\/(\S+)/.exec(object)?.[1] ?? []);

test('a seed repeats every object, its names and times, and the order of all writes', TIMEOUT, async () => {
  const first = await lifeOf(7);
  const second = await lifeOf(7);
  const other = first.findIndex((object, i) => object !== second[i]);
  assert.equal(first[other], second[other]);
  assert.equal(first.length, second.length);
  assert.equal(podsOf(first).length, 6, 'four of the Deployment, two of the CronJob');
  assert.notDeepEqual(podsOf(await lifeOf(8)), podsOf(first));
});

test('a seed that cannot make the run repeatable is rejected', async () => {
  await assert.rejects(startCluster({ seed: 1.5 }), /seed must be a whole number from 0 to 4294967295, not 1.5/);
  await assert.rejects(startCluster({ seed: 1, members: 3 }), /one member/);
  await assert.rejects(startCluster({ seed: 1, dataDir: '/tmp/kept' }), /without a dataDir/);
});
