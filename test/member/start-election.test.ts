import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { type MemberId, NO_MEMBER } from '../../base/brand.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { StartElection } from '../../member/start/start-election.ts';
import type { RaftStatus } from '../../raft/types.ts';
import { destroyClusters, RealCluster } from './kit.ts';

after(destroyClusters);

const id = (n: number): MemberId => BigInt(n) as MemberId;

/** Member `self` of three, 1 2 3, on a clock of its own. */
function starting(self: number, { listenTicks = 0 } = {}) {
  const clock = new SimClock();
  const connected = new Set<MemberId>();
  const raft = { term: 1, leader: NO_MEMBER, role: 'follower' };
  let campaigns = 0;
  const conf = { voters: [id(3), id(1), id(2)] };
  const election = new StartElection({
    clock,
    status: () => ({ ...raft, id: id(self), conf }) as unknown as RaftStatus,
    isConnected: (member) => connected.has(member),
    campaign: () => campaigns++,
    listenTicks,
  });
  return {
    election,
    raft,
    connect(member: number): void {
      connected.add(id(member));
      election.connected();
    },
    /** Campaigns since the last time. */
    campaigns(): number {
      const count = campaigns;
      campaigns = 0;
      return count;
    },
    settle: () => clock.run(MEMBER_LIMITS.startElectionSettleMs),
  };
}

test('the first founder campaigns as soon as it is connected to another', async () => {
  const { election, connect, campaigns, settle } = starting(1);
  election.tick();
  connect(2);
  await settle();
  assert.equal(campaigns(), 0, 'what is answered would not come back');
  election.heard(id(2));
  assert.equal(campaigns(), 0);
  await settle();
  assert.equal(campaigns(), 1);
});

test('the others wait a tick for each founder before them, and longer if a leader may exist', () => {
  for (const [self, listenTicks, ticks] of [
    [1, 0, 1],
    [2, 0, 2],
    [3, 0, 3],
    [1, 2, 3],
    [3, 2, 5],
  ] as const) {
    const { election, connect, campaigns } = starting(self, { listenTicks });
    const other = self === 1 ? 2 : 1;
    connect(other);
    election.heard(id(other));
    for (let tick = 1; tick < ticks; tick++) {
      election.tick();
      assert.equal(campaigns(), 0, `member ${self}, tick ${tick}`);
    }
    election.tick();
    assert.equal(campaigns(), 1, `member ${self}, tick ${ticks}`);
  }
});

test('early campaigning stops once a member has campaigned, or after a timeout', () => {
  for (const change of [{ leader: id(2) }, { term: 2 }, { role: 'candidate' }]) {
    const { election, connect, campaigns, raft } = starting(1);
    connect(2);
    Object.assign(raft, change);
    election.heard(id(2));
    election.tick();
    Object.assign(raft, { term: 1, leader: NO_MEMBER, role: 'follower' });
    election.tick();
    assert.equal(campaigns(), 0, JSON.stringify(Object.keys(change)));
  }
  const { election, connect, campaigns } = starting(1);
  for (let tick = 0; tick <= MEMBER_LIMITS.startElectionTicks; tick++) election.tick();
  connect(2);
  election.heard(id(2));
  election.tick();
  assert.equal(campaigns(), 0);
});

test('a cluster has a leader long before an election timeout: founded, and started again', {
  timeout: 60_000,
}, async () => {
  // The election timeout is longer than the test may take.
  const cluster = await RealCluster.create(3, { tickMs: 100, electionTicks: 1000 });
  for (let starts = 0; starts < 2; starts++) {
    await cluster.start();
    await cluster.leader();
    for (const name of cluster.names) await cluster.kill(name);
  }
});

test('a member campaigns early after a partition, but not when it connects under a leader', () => {
  const { election, raft, connect, campaigns } = starting(2);
  for (const [state, expected] of [
    [{ term: 2, leader: id(1), role: 'follower' }, 0],
    [{ term: 2, leader: NO_MEMBER, role: 'pre-candidate' }, 1],
  ] as const) {
    Object.assign(raft, state);
    connect(3);
    election.heard(id(3));
    election.tick();
    election.tick();
    assert.equal(campaigns(), expected);
  }
});
