/** Every order of the store's calls of a real join and a real command, with the join's lease expiring at any point. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { StoreError } from '../../base/store-error.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { EMPTY_MEMBER, type Member, type TxnRequest } from '../../proto/gen/etcd.ts';
import { exportStore } from '../../server/master/adopt/steps.ts';
import { joinStore } from '../../server/master/membership/join-store.ts';
import { storeTarget } from '../../server/master/rollout/command.ts';
import { findConflict } from '../../server/master/rollout/kinds.ts';
import { settleAbandonedJoin } from '../../server/master/rollout/lock.ts';
import { ADOPTION, ADOPTION_REPORTS } from '../../server/master/state/adoption.ts';
import { readCluster } from '../../server/master/state/cluster.ts';
import { LOCK } from '../../server/master/state/join.ts';
import { RECIPIENTS, ROTATION } from '../../server/master/state/keys/rotation.ts';
import { commit } from '../../server/master/state/store.ts';
import { ManualClock } from '../apiserver/kit/manual-clock.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

const VOTER = 'https://m1:2380';
const JOINER = 'https://m2:2380';
const TARGETS = {
  keys: ROTATION.put({ stage: 0, digests: [], sealed: '' }),
  adoption: ADOPTION.put({ stage: 'stopped' }),
};
type Kind = keyof typeof TARGETS;

/** A store with one voter. `events` has what has taken effect, in order. */
class Cluster {
  readonly events: string[] = [];
  readonly clock = new ManualClock(0);
  readonly #memory = new MemoryKv();
  #members: Member[] = [{ ...EMPTY_MEMBER, ID: 1n, name: 'm1', peerURLs: [VOTER], clientURLs: ['m1'] }];

  readonly kv = Object.assign(this.#memory, {
    memberList: async () => ({ header: this.#memory.header(), members: this.#members }),
    memberAdd: async () => {
      const member = { ...EMPTY_MEMBER, ID: 2n, name: 'm2', peerURLs: [JOINER], isLearner: true };
      this.#members = [...this.#members, member];
      return { member, members: this.#members };
    },
    memberPromote: async () => {
      if (this.#members.length === 1) throw new StoreError('MEMBER_NOT_FOUND');
      this.#members = this.#members.map((member) => ({ ...member, isLearner: false }));
      this.events.push('promoted');
    },
    memberRemove: async () => {
      this.#members = this.#members.slice(0, 1);
    },
  });

  /** Joins as a master does, and never fails. `pause` precedes each call whose order matters to a command. */
  async join(pause: () => Promise<void>): Promise<void> {
    const changes = (name: string, { success }: TxnRequest): boolean =>
      name === 'txn'
        ? success.some(({ request }) => request?.case !== 'requestRange')
        : ['memberAdd', 'memberPromote', 'memberRemove', 'leaseRevoke'].includes(name);
    const member = { kv: this.kv, ended: new Promise<never>(() => undefined), close: async () => undefined };
    await joinStore({
      cluster: this.#pausing(pause, changes),
      clock: this.clock,
      connect: () => this.kv,
      names: ['m2'],
      peerUrl: JOINER,
      mayVote: false,
      check: async () => {
        await pause();
        findConflict(await readCluster(this.kv), 'join');
        this.events.push('checked');
      },
      record: async () => undefined,
      start: async () => member,
      print: () => undefined,
    }).catch((error: Error) => this.events.push(error.message));
  }

  /** Makes one attempt to begin a rollout, and reports whether it has. */
  async begin(kind: Kind, pause = async (): Promise<void> => undefined): Promise<boolean> {
    const kv = this.#pausing(pause, () => true);
    const revision = await storeTarget(kv, await readCluster(kv), { kind, writes: [TARGETS[kind]] });
    if (revision !== undefined) this.events.push('begun');
    return revision !== undefined;
  }

  async expireLock(): Promise<void> {
    const ID = this.kv.leaseOf(LOCK.key);
    if (ID !== 0n) await this.kv.leaseRevoke({ ID });
  }

  #pausing(pause: () => Promise<void>, when: (name: string, request: TxnRequest) => boolean): KvClient {
    return new Proxy(this.kv, {
      get: (kv, name: string) => async (request: TxnRequest) => {
        if (when(name, request)) await pause();
        return Reflect.apply(Reflect.get(kv, name), kv, [request]);
      },
    });
  }
}

/** Runs `scenario` once for each order in which its paused actors can continue, and returns the results. */
async function interleave<T>(scenario: (pause: () => Promise<void>) => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  const unexplored: number[][] = [[]];
  for (let choices = unexplored.pop(); choices !== undefined; choices = unexplored.pop()) {
    const paused: (() => void)[] = [];
    const result = scenario(() => new Promise((resolve) => paused.push(resolve)));
    await turn();
    for (let step = 0; paused.length > 0; step++) {
      if (step === choices.length) {
        for (let other = 1; other < paused.length; other++) unexplored.push([...choices, other]);
        choices.push(0);
      }
      paused.splice(choices[step] ?? 0, 1)[0]?.();
      await turn();
    }
    results.push(await result);
  }
  return results;
}

/** Returns the distinct histories of a race. */
async function race(kind: Kind, { expires }: { readonly expires: boolean }): Promise<readonly string[]> {
  const histories = await interleave(async (pause) => {
    const cluster = new Cluster();
    const expiry = expires && pause().then(() => cluster.expireLock());
    await Promise.all([cluster.join(pause), cluster.begin(kind, pause), expiry]);
    return cluster.events.join(', ');
  });
  return [...new Set(histories)].sort();
}

const REJECTED = '--join is possible only after keelson adopt --finish';

test('of a join and a rollout that begin together, one comes first, and the other follows the table', async () => {
  const joinFirst = ['checked, promoted', 'checked, promoted, begun'];
  assert.deepEqual(await race('keys', { expires: false }), ['begun, checked, promoted', ...joinFirst]);
  assert.deepEqual(await race('adoption', { expires: false }), [`begun, ${REJECTED}`, ...joinFirst]);
});

test('a master whose lock has expired does not become a voter in a rollout that it has not seen', async () => {
  const histories = await race('adoption', { expires: true });
  assert.deepEqual(
    histories.filter((history) => /begun.*promoted/.test(history)),
    [],
  );
  assert.ok(histories.some((history) => /checked, begun, .*out of contact/.test(history)));
});

test('a master that dies at any step of its join delays a rollout only until its lock expires', async () => {
  let deaths = 0;
  for (; ; deaths++) {
    const cluster = new Cluster();
    let steps = 0;
    const joining = cluster.join(() => (steps++ <= deaths ? Promise.resolve() : new Promise(() => undefined)));
    if (await Promise.race([joining.then(() => true), turn(false)])) break;
    assert.equal(await cluster.begin('keys'), false, `step ${deaths}`);
    await cluster.expireLock();
    await settleAbandonedJoin(cluster.kv, VOTER, cluster.clock);
    assert.equal(await cluster.begin('keys'), true, `step ${deaths}`);
  }
  assert.equal(deaths, 8);
});

test('a step of a voter, and the update of its machine, are no join', async () => {
  for (const [holder, hasReported, expected] of [
    [VOTER, true, undefined],
    ['the master m1', true, undefined],
    [VOTER, false, 'join'],
    [JOINER, true, 'join'],
  ] as const) {
    const { kv } = new Cluster();
    await commit(kv, [LOCK.put(holder), ...(hasReported ? [RECIPIENTS.put('key', holder)] : [])]);
    assert.equal(findConflict(await readCluster(kv), 'keys'), expected, holder);
  }
});

test('an export tries again if a master takes the lock, but not if another command writes a step', async () => {
  for (const [write, expected] of [
    [LOCK.put('the master m1'), /began to save/],
    [ADOPTION.put({ stage: 'adopted' }), /another command has run at the same time/],
  ] as const) {
    const { kv, clock } = new Cluster();
    await commit(kv, [ADOPTION.put({ stage: 'adopted' })]);
    // The notice comes between the command's checks and its write. The master confirms the step that follows.
    const report = { name: 'm1', apiUrl: '', peerUrl: VOTER, revision: kv.revision + 2 };
    const print = (): void => void commit(kv, [write, ADOPTION_REPORTS.put(report, VOTER)]);
    const io = { kv, clock, print, sealKey: () => '', responds: async () => true, timeoutMs: 0 };
    await assert.rejects(
      exportStore(io, () => Promise.reject(new Error('began to save'))),
      expected,
    );
  }
});
