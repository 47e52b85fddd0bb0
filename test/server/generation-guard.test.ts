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
/** When the successor posts its first notice, after the old cluster has gained its quorum. */
const POSTED_MS = 7_000;

/**
 * Returns what a master decides that starts, and receives the successor's first notice, `delayMs` after it was posted.
 * The successor begins `beganMs` after the old cluster has gained its quorum.
 */
async function decide(beganMs: number, delayMs: number): Promise<string> {
  const clock = new SimClock();
  const kv = Object.assign(new MemoryKv(), { memberList: async () => ({ members: [] }) });
  const post = () => commit(kv, [NOTICES.put({ generation: SUCCESSOR, ageMs: clock.nowMs() - beganMs }, 'itself')]);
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
  await clock.run(POSTED_MS);
  await post();
  await clock.run(delayMs);

  const quorum = () => ({ ageMs: clock.nowMs(), leaderlessMs: 0 });
  const survey = { isClusterRunning: false, isArchiveRead: false, peers: [], known: [] };
  const guard = new GenerationGuard(host, { kv, quorum, hasLeader: () => true, timeline: () => 0 }, survey);
  let verdict = 'wait';
  void guard.superseded.then(() => {
    verdict = 'stop';
  });
  const reconcilers = new Reconcilers({ clock, kv, logger });
  await reconcilers.start(...guard.reconcilers);
  await clock.run(GENERATION_LIMITS.visitMs);
  await post();
  await clock.run(GENERATION_LIMITS.visitMs);
  await reconcilers.stop();
  return generationOf(host).outlived.includes(SUCCESSOR.id) ? 'continue' : verdict;
}

test("a master's verdict on a successor does not depend on how late it receives a notice", async () => {
  for (const beganMs of [-20_000, -6_000, -2_000, 2_000, 6_000])
    for (const delayMs of [0, 1_000, 6_000, 24_000])
      assert.equal(await decide(beganMs, delayMs), beganMs < 0 ? 'stop' : 'continue', `${beganMs}, ${delayMs} late`);
});
