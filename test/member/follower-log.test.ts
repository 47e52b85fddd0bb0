import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { Index, MemberId } from '../../base/brand.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { FollowerLog } from '../../member/log/follower-log.ts';
import type { MemberEvent } from '../../member/observer.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import type { Entry, LogNeed } from '../../raft/types.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, runningCluster } from './kit.ts';

after(destroyClusters);

const MIB = 2 ** 20;
const PEER = 2n as MemberId;
const COMPACTED = 10_000;

/** A follower of a store of 1,000 MiB. Each entry takes 1 MiB. */
interface Case extends Partial<LogNeed> {
  readonly behindMib: number;
  readonly freeMib?: number;
  readonly isFenced?: boolean;
}

function followerLog(
  given: Case,
  applied = { index: 0 },
): { log: FollowerLog; events: MemberEvent[]; released: number[] } {
  const { behindMib, freeMib = 10_000, isFenced = false } = given;
  const after = (COMPACTED - behindMib) as Index;
  const events: MemberEvent[] = [];
  const released: number[] = [];
  const log = new FollowerLog({
    clock: nodeClock,
    raft: {
      firstIndex: (COMPACTED + 1) as Index,
      logNeeds: () => [{ member: PEER, after, phase: 'log', snapshotBytes: 0, silentTicks: 0, ...given }],
      release: () => undefined,
      termOf: () => undefined,
    },
    wal: {
      read: async (index) => [{ index } as Entry],
      bytesBetween: (from, to) => (to - from) * MIB,
      releaseTo: async (index) => void released.push(index),
    },
    limits: MEMBER_LIMITS,
    tickMs: 1000,
    storeBytes: () => 1000 * MIB,
    freeBytes: async () => freeMib * MIB,
    isFenced: () => isFenced,
    appliedBy: async () => applied.index,
    onEvent: (event) => events.push(event),
    onFailure: (error) => assert.fail(String(error)),
  });
  return { log, events, released };
}

const CASES: readonly (readonly [Case, RegExp | 'kept'])[] = [
  [{ behindMib: 256, silentTicks: 599 }, 'kept'],
  [{ behindMib: 257 }, /lacks 257 MiB of the log/],
  [{ behindMib: 1, silentTicks: 600 }, /not responded for 600 s/],
  [{ behindMib: 2000, phase: 'snapshot' }, 'kept'],
  [{ behindMib: 2000, phase: 'after-snapshot' }, 'kept'],
  [{ behindMib: 2000, isFenced: true }, 'kept'],
  [{ behindMib: 3000, phase: 'snapshot', snapshotBytes: 3000 * MIB }, 'kept'],
  [{ behindMib: 3000, phase: 'snapshot' }, /slower than the writes/],
  [{ behindMib: 1, phase: 'snapshot', silentTicks: 30 }, /not responded for 30 s/],
  [{ behindMib: 2000, phase: 'after-snapshot', silentTicks: 30 }, /lacks 2000 MiB of the log/],
  [{ behindMib: 100, phase: 'snapshot', freeMib: 64 }, 'kept'],
  [{ behindMib: 100, phase: 'snapshot', freeMib: 63 }, /only 63 MiB free/],
];

test('the log for a follower is kept within bounds, and the leader says why it gives it up', async () => {
  for (const [given, expected] of CASES) {
    const { log, events, released } = followerLog(given);
    log.check();
    await until(() => released.length > 0);
    assert.deepEqual(released, [expected === 'kept' ? COMPACTED - given.behindMib : COMPACTED], JSON.stringify(given));
    const reasons = events.map((event) => (event.type === 'catchUpAbandoned' ? event.reason : event.type));
    assert.match(reasons.join(), expected === 'kept' ? /^$/ : expected);
  }
});

test('nothing is read for a follower that has too much to apply', async () => {
  const applied = { index: 100 };
  const { log } = followerLog({ behindMib: 0 }, applied);
  const read = async (from: number): Promise<number | undefined> =>
    (await log.read({ to: PEER, from: from as Index }))?.length;
  assert.deepEqual([await read(149), await read(149), await read(150)], [0, 1, 0]);
  applied.index++;
  await until(async () => (await read(150)) === 1);
});

test("a follower catches up from the leader's disk, without a snapshot", { timeout: 60_000 }, async () => {
  const limits = { compactEveryEntries: 10, catchUpEntries: 2, walSegmentBytes: 16 * 1024 };
  const cluster = await runningCluster(3, { limits });
  const leader = await cluster.leader();
  const [name = ''] = cluster.names.filter((each) => each !== leader);
  const put = (key: string, bytes: number): Promise<unknown> =>
    cluster.client(leader).put({ ...EMPTY_PUT_REQUEST, key, value: new Uint8Array(bytes) });
  await put('large', 500_000);
  await until(() => cluster.member(name).machine.revision === 2);
  const { lastIndex } = cluster.member(name).raftStatus();
  await cluster.kill(name);
  for (let i = 0; i < 60; i++) await put(`key${i}`, 1000);
  await until(() => cluster.member(leader).raftStatus().firstIndex > lastIndex + 30);
  await cluster.start(name);
  await until(() => cluster.member(name).machine.revision === 62);
  assert.ok(!cluster.events.get(name)?.some(({ type }) => type === 'snapshotInstalled'));
  await until(() => cluster.member(leader).termOf(lastIndex) === undefined);
});
