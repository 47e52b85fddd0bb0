import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { ClientActivity } from '../../member/clients/client-activity.ts';
import type { MemberConfig } from '../../member/config.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import {
  decodeKeyValue,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
  EMPTY_WATCH_CREATE_REQUEST,
} from '../../proto/gen/etcd.ts';
import type { ProgressStatus } from '../../raft/types.ts';
import { destroyClusters, type RealCluster, runningCluster, until } from './kit.ts';

after(destroyClusters);

const TIMEOUT = { timeout: 40_000 };

test('a member is idle after a period without requests if it has only patient watchers', () => {
  let watchers = 0;
  const clientActivity = new ClientActivity({ watchers: () => watchers, patientWatchers: 1 });
  const ticks = (count: number): boolean[] => Array.from({ length: count }, () => clientActivity.tick());
  const { attendedTicks } = MEMBER_LIMITS;
  assert.deepEqual(
    ticks(attendedTicks).filter((isQuiet) => isQuiet),
    [],
  );
  assert.equal(clientActivity.tick(), true);
  clientActivity.asked();
  assert.equal(clientActivity.tick(), false);
  assert.equal(ticks(attendedTicks).at(-1), true);
  watchers = 1;
  assert.equal(clientActivity.tick(), true);
  watchers = 2;
  assert.equal(clientActivity.tick(), false);
});

test('a member is quiet once a whole tick has passed without a request', () => {
  const clientActivity = new ClientActivity({ watchers: () => 1, patientWatchers: 0 });
  clientActivity.tick();
  assert.equal(clientActivity.isQuiet, false);
  clientActivity.tick();
  assert.equal(clientActivity.isQuiet, true);
  clientActivity.asked();
  assert.equal(clientActivity.isQuiet, false);
});

/** Starts three members whose clients use only the leader, and waits until entries are held back from one follower. */
async function oneHeldBack(config: Partial<MemberConfig> = {}): Promise<{
  readonly cluster: RealCluster;
  readonly leader: string;
  readonly late: string;
  readonly put: (value: string) => Promise<void>;
}> {
  const cluster = await runningCluster(3, config);
  const leader = await cluster.leader();
  const put = async (value: string): Promise<void> => {
    await cluster.client(leader).put({ ...EMPTY_PUT_REQUEST, key: 'k', value: utf8Bytes(value) });
  };
  const late = await until(async () => {
    await put('before');
    return heldBack(cluster, leader);
  });
  return { cluster, leader, late, put };
}

function progressOf(cluster: RealCluster, leader: string, name: string): ProgressStatus | undefined {
  return cluster
    .member(leader)
    .raftStatus()
    .progress.find(({ member }) => member === cluster.member(name).id);
}

function heldBack(cluster: RealCluster, leader: string): string | undefined {
  return cluster.names.find((name) => progressOf(cluster, leader, name)?.deferred === true);
}

test('a follower without waiting clients gets everything a little later, many entries at a time', TIMEOUT, async () => {
  const { cluster, leader, late, put } = await oneHeldBack();
  const appends = (name: string): number => cluster.member(name).raftStatus().lastIndex;
  let isBehind = false;
  for (let i = 0; i < 200; i++) {
    await put(`v${i}`);
    isBehind ||= appends(late) < appends(leader);
  }
  assert.equal(isBehind, true, 'it was sent every entry at once');
  const { revision } = cluster.member(leader).machine;
  await until(() => cluster.member(late).machine.revision === revision);
});

test('a member that compares its state with the others does not count as a client', TIMEOUT, async () => {
  const { cluster, leader } = await oneHeldBack({ limits: { stateHashMs: 100 } });
  assert.notEqual(cluster.member(leader).machine.stateHash.mark, 0);
});

test('the leader reports which followers are held back, and the lag of each', TIMEOUT, async () => {
  const { cluster, leader, late, put } = await oneHeldBack();
  const readMetric = async (at: string, metric: string): Promise<ReadonlyMap<string, number>> => {
    const samples = (await cluster.member(at).metrics()).filter(({ name }) => name === metric);
    const nameOf = (to: string): string =>
      cluster.names.find((name) => cluster.member(name).id.toString(16) === to) ?? to;
    return new Map(samples.map(({ labels, value }) => [nameOf(labels?.['To'] ?? ''), Number(value)]));
  };
  await until(async () => {
    await put('again');
    return (await readMetric(leader, 'keelson_follower_held_back')).get(late) === 1;
  });
  await until(async () =>
    [...(await readMetric(leader, 'keelson_follower_lag_entries')).values()].every((lag) => lag === 0),
  );
  const others = cluster.names.filter((name) => name !== leader);
  for (const metric of ['keelson_follower_held_back', 'keelson_follower_lag_entries']) {
    assert.deepEqual([...(await readMetric(leader, metric)).keys()].sort(), others);
    assert.deepEqual(await readMetric(late, metric), new Map(), 'a follower knows of nobody');
  }
});

test('a read there sees every write, and a watcher there is notified immediately', TIMEOUT, async () => {
  const { cluster, leader, late, put } = await oneHeldBack();
  for (let i = 0; i < 20; i++) {
    await put(`v${i}`);
    const { kvs } = await cluster.client(late).range({ ...EMPTY_RANGE_REQUEST, key: 'k' });
    assert.equal(utf8Text(decodeKeyValue(kvs[0] ?? new Uint8Array()).value), `v${i}`);
  }
  const stream = cluster.client(late).watch();
  stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: 'k' });
  await stream.next();
  // Long enough for the member to count as idle if it had no watcher.
  for (let i = 0; i < 2 * MEMBER_LIMITS.attendedTicks; i++) {
    await put(`w${i}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  assert.equal(progressOf(cluster, leader, late)?.deferred, false);
  stream.close();
  await until(async () => {
    await put('after');
    return progressOf(cluster, leader, late)?.deferred;
  });
});

test('when the follower that the quorum needed is gone, the other takes its place', TIMEOUT, async () => {
  const { cluster, leader, late, put } = await oneHeldBack();
  const prompt = cluster.names.find((name) => name !== leader && name !== late) ?? '';
  await cluster.kill(prompt);
  for (let i = 0; i < 20; i++) await put(`v${i}`);
  assert.equal(progressOf(cluster, leader, late)?.deferred, false);
});
