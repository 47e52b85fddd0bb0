import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { GenerationGuard } from '../../server/master/generation/guard.ts';
import { Scout } from '../../server/master/generation/scout.ts';
import { type GenerationHost, generationOf } from '../../server/master/generation/start.ts';
import { Reconcilers } from '../../server/master/reconciler/reconciler.ts';
import type { MasterRecord } from '../../server/master/state/directory.ts';
import { beginGeneration, FIRST } from '../../server/master/state/generation/generation.ts';
import { GENERATION_LIMITS } from '../../server/master/state/generation/limits.ts';
import { NOTICES } from '../../server/master/state/generation/records.ts';
import { commit } from '../../server/master/state/store.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

const SUCCESSOR = beginGeneration([FIRST], { nowMs: 1, random: new Prng(1), formerUrls: [] });

/** Returns an old cluster that has had its quorum since time 0, and whose successor begins at `beganMs`. */
function createOldCluster(beganMs: number) {
  const clock = new SimClock();
  const kv = Object.assign(new MemoryKv(), { memberList: async () => ({ members: [] }) });
  const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
  let record = { others: [], clientUrl: '' } as unknown as MasterRecord;
  const host: GenerationHost = {
    clock,
    logger,
    root: '/master',
    scout: new Scout({ clock, connect: () => assert.fail('there are no peers'), openArchive: () => undefined }),
    record: () => record,
    updateRecord: async (change) => {
      record = { ...record, ...change };
    },
  };
  const reconcilers = new Reconcilers({ clock, kv, logger });
  let isStopped = false;
  return {
    clock,
    postNotice: () => commit(kv, [NOTICES.put({ generation: SUCCESSOR, ageMs: clock.nowMs() - beganMs }, 'itself')]),
    async startMaster(): Promise<void> {
      const quorum = () => ({ ageMs: clock.nowMs(), leaderlessMs: 0 });
      const survey = { isClusterRunning: false, isArchiveRead: false, peers: [], known: [] };
      const guard = new GenerationGuard(host, { kv, quorum, hasLeader: () => true, timeline: () => 0 }, survey);
      void guard.superseded.then(() => {
        isStopped = true;
      });
      await reconcilers.start(...guard.reconcilers);
    },
    /** Stops the master, and returns what it has decided. */
    stopMaster(): string {
      reconcilers.stop();
      if (generationOf(host).outlived.includes(SUCCESSOR.id)) return 'continue';
      return isStopped ? 'stop' : 'wait';
    },
  };
}

test("a master's verdict on a successor does not depend on how late it receives a notice", async () => {
  for (const beganMs of [-20_000, -6_000, -2_000, 2_000, 6_000])
    for (const delayMs of [0, 1_000, 6_000, 24_000]) {
      const { clock, postNotice, startMaster, stopMaster } = createOldCluster(beganMs);
      await clock.run(7_000);
      await postNotice();
      await clock.run(delayMs);
      await startMaster();
      await clock.run(GENERATION_LIMITS.visitMs);
      await postNotice();
      await clock.run(GENERATION_LIMITS.visitMs);
      assert.equal(stopMaster(), beganMs < 0 ? 'stop' : 'continue', `${beganMs}, ${delayMs} late`);
    }
});

// The first notice makes `keelson status` report the conflict, and a restart after that must not stop the cluster.
test('a running master records its verdict as soon as the first notice arrives', async () => {
  const { probationMs } = GENERATION_LIMITS;
  for (const beganMs of [-20_000, -2_000, 7_000, 60_000, probationMs - 2_000])
    for (let ageMs = 500; ageMs < 7_000; ageMs += 1_000) {
      const { clock, postNotice, startMaster, stopMaster } = createOldCluster(beganMs);
      await startMaster();
      await clock.run(Math.max(beganMs, 0) + ageMs);
      await postNotice();
      await clock.run(1);
      assert.equal(stopMaster(), beganMs < 0 ? 'stop' : 'continue', `${beganMs}, at the age of ${ageMs}`);
    }
});
