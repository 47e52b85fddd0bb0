import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ArchiveError } from '../../backup/archive-error.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { requestBase, serveBases } from '../../server/master/backup/bases.ts';
import { PROOF_TIMES } from '../../server/master/backup/limits.ts';
import { type OwnBackup, Prover } from '../../server/master/backup/prover.ts';
import { BASE_REQUEST, PROOF, readBackupRecord, type Verdict } from '../../server/master/backup/records.ts';
import { evaluateDrill } from '../../server/master/backup/verdict.ts';
import { until } from '../kit/wait.ts';
import { destroyClusters, runningCluster } from '../member/kit.ts';

after(destroyClusters);

const HOUR_MS = 3_600_000;
const PASS: Verdict = { ok: true, revision: 5, objects: 1 };
const POINT = { index: 9, revision: 5, timeMs: 0 };
const quiet = (): void => undefined;

/** Returns three provers on one store, with a clock that the test moves. m1 leads, and the date of m2 is wrong. */
async function createMasters() {
  const kv = (await runningCluster(3)).client('m1');
  const state = { nowMs: 0, keyId: 'a', bases: 0, steps: 0, drills: {} as Record<string, () => Promise<Verdict>> };
  const tried: string[] = [];
  const create = (name: string): Prover => {
    const wallMs = (): number => state.nowMs + (name === 'm2' ? 1000 * HOUR_MS : 0);
    const backup = { isLeader: name === 'm1', timelineId: 't', revision: 5, repairs: 0, intervalMs: HOUR_MS };
    return new Prover({
      kv,
      name,
      times: PROOF_TIMES,
      logger: { info: quiet, warn: quiet, error: quiet },
      clock: { ...nodeClock, nowMs: () => state.nowMs, wallMs },
      backup: () => ({ ...backup, keyId: state.keyId }) as OwnBackup,
      drill: async () => {
        tried.push(name);
        return state.drills[name]?.() ?? PASS;
      },
    });
  };
  const provers = new Map(['m1', 'm2', 'm3'].map((name) => [name, create(name)]));
  const { reconcile: serve } = serveBases(kv, {
    isLeader: true,
    takeBase: async () => ({ ...POINT, timeline: ++state.bases }),
  });
  const seen = new Map<Prover, string>();
  /** Skips a prover at rest whose inputs have not changed, as its reconciler does. */
  const tendIfDue = async (prover: Prover): Promise<void> => {
    const records = await Promise.all([readBackupRecord(kv, PROOF), readBackupRecord(kv, BASE_REQUEST)]);
    const inputs = JSON.stringify([records, prover.describe()]);
    if (prover.isAtRest && inputs === seen.get(prover)) return;
    seen.set(prover, inputs);
    state.steps++;
    await prover.tend();
  };
  /** Lets time pass and the masters settle. Returns those that tried a restore, and the leader's status. */
  const advance = async (byMs: number): Promise<string> => {
    state.nowMs += byMs;
    for (let round = 0; round < 8; round++) {
      await serve();
      for (const prover of provers.values()) await tendIfDue(prover);
    }
    return [...tried.splice(0), provers.get('m1')?.status()?.isProven ? 'proven' : 'unproven'].join(' ');
  };
  return { kv, state, provers, serve, advance };
}

test('one follower proves the backup per interval, key and requested base, whatever its date', async () => {
  const { kv, state, serve, advance } = await createMasters();
  assert.equal(await advance(0), 'm2 proven');
  state.steps = 0;
  assert.deepEqual([await advance(HOUR_MS - 1), state.steps], ['proven', 0]);
  assert.equal(await advance(1), 'm2 proven');
  state.keyId = 'b';
  assert.deepEqual([await advance(0), state.bases], ['m2 proven', 1]);
  const requested = requestBase(kv, { clock: nodeClock, timeoutMs: 60_000 });
  await until(() => serve().then(() => state.bases === 2));
  assert.equal(await advance(0), 'm2 proven');
  assert.equal((await requested).timeline, 2);
});

test('masters that cannot run a proof leave it to the others, and the last proof expires', async () => {
  const { kv, state, advance } = await createMasters();
  const isFull = () => Promise.reject(new Error('the disk is full'));
  state.drills = { m2: isFull, m3: isFull };
  assert.equal(await advance(0), 'm2 m3 unproven');
  assert.equal(await advance(PROOF_TIMES.leaderMs), 'm1 proven');
  assert.equal(await advance(HOUR_MS), 'm2 m3 proven');
  state.drills['m1'] = isFull;
  assert.equal(await advance(HOUR_MS + 1), 'm1 m2 m3 unproven');
  assert.equal((await readBackupRecord(kv, PROOF)).value.obstacle, 'm3: the disk is full');
});

test('a long proof keeps its claim, that of a dead master is taken over, and damage causes a base', async () => {
  const { state, provers, advance } = await createMasters();
  state.drills = { m2: () => new Promise(quiet), m1: async () => ({ ok: false, problem: 'rot', isDamage: true }) };
  assert.equal(await advance(0), 'm2 unproven');
  for (let i = 0; i < 4; i++) assert.equal(await advance(PROOF_TIMES.renewMs), 'unproven');
  provers.delete('m2');
  assert.deepEqual([await advance(PROOF_TIMES.claimMs), state.bases], ['m1 m3 proven', 1]);
});

test('a drill must reach the archived revision, and an unreachable archive gives no verdict', async () => {
  const goal = { timeline: 1, revision: 5 };
  const drill = { point: POINT, objects: 1, problems: [] };
  assert.deepEqual(await evaluateDrill(Promise.resolve(drill), goal), PASS);
  assert.equal((await evaluateDrill(Promise.resolve(drill), { ...goal, revision: 6 })).ok, false);
  const unreadable = await evaluateDrill(Promise.resolve({ ...drill, problems: ['no key'] }), goal);
  assert.deepEqual(unreadable, { ok: false, problem: 'no key', isDamage: false });
  await assert.rejects(evaluateDrill(Promise.reject(new ArchiveError('UNAVAILABLE', 'no route')), goal), /no route/);
});
