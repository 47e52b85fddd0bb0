import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { MemoryBudget } from '../../io/memory-budget.ts';
import { planMemory } from '../../io/memory-plan.ts';

const MIB = 2 ** 20;
const NOTHING = { connections: 0, requests: 0, responses: 0 };

/** Returns the budget of 384 MiB beside 86 MiB of state, which leaves about 160 MiB. */
function fullBudget(process?: ConstructorParameters<typeof MemoryBudget>[1]): MemoryBudget {
  const budget = new MemoryBudget(384 * MIB, process);
  budget.setMemberBytes(86 * MIB);
  return budget;
}

test('a limit is divided as the manual says', () => {
  const rows = [384, 1024, 4096].map((mib) => planMemory(mib * MIB));
  assert.deepEqual(
    rows.map(({ budgetBytes, stateBytes }) => [Math.round(budgetBytes / MIB), Math.round(stateBytes / MIB)]),
    [
      [246, 165],
      [784, 672],
      [3856, 3648],
    ],
  );
});

test('without a limit every claim fits', () => {
  const claim = new MemoryBudget().claim();
  for (const use of ['connections', 'requests', 'responses'] as const) assert.ok(claim.take(use, 2 ** 40));
});

test('large responses take turns, and small calls go on beside them', async () => {
  const budget = fullBudget();
  const [first, second, third] = [budget.claim(), budget.claim(), budget.claim()];
  assert.equal(first.reserve('responses', 72 * MIB), undefined);
  assert.equal(second.reserve('responses', 72 * MIB), undefined);
  const turn = third.reserve('responses', 72 * MIB);
  assert.notEqual(turn, undefined);
  assert.ok(budget.claim().take('requests', 1000));
  first.close();
  await turn;
  assert.deepEqual(budget.used, { ...NOTHING, requests: 1000, responses: 144 * MIB });
});

test('a wait fails at once if it cannot end, after ten seconds, or when its call ends', async () => {
  const budget = fullBudget();
  await assert.rejects(async () => budget.claim().reserve('responses', 160 * MIB), { code: 'RESPONSE_TOO_LARGE' });
  budget.claim().take('responses', 100 * MIB);
  const [late, ended] = [budget.claim(), budget.claim()];
  const outcomes = [late, ended].map((claim) => claim.reserve('responses', 100 * MIB)?.catch(({ code }) => code));
  ended.close();
  budget.tick(10_000);
  assert.deepEqual(await Promise.all(outcomes), ['TOO_MANY_REQUESTS', 'REQUEST_CANCELED']);
  assert.equal(budget.used.responses, 100 * MIB);
});

test('a client is cut off only while memory is short and it makes no progress', () => {
  const budget = fullBudget();
  const cut: string[] = [];
  let nowMs = 0;
  const progress = { stalled: () => 7, slow: () => nowMs, idle: () => undefined };
  for (const [name, of] of Object.entries(progress)) budget.observe({ progress: of, cutOff: () => cut.push(name) });
  for (; nowMs < 60_000; nowMs += 100) budget.tick(nowMs);
  assert.equal(cut.length, 0);
  assert.equal(budget.claim().take('responses', 200 * MIB), false);
  for (; nowMs < 120_000; nowMs += 100) budget.tick(nowMs);
  assert.deepEqual(cut, ['stalled']);
});

test('a buffer that many watchers send counts once', () => {
  const budget = fullBudget();
  const buffer = new Uint8Array(1000);
  const [first, second] = [budget.claim(), budget.claim()];
  first.share(buffer);
  second.share(buffer);
  first.close();
  assert.equal(budget.used.responses, 1000);
  second.close();
  assert.equal(budget.used.responses, 0);
});

test('garbage is collected before a claim fails, and memory that the allocator keeps stops no write', () => {
  const mib = { resident: 340, allocated: 250 };
  const budget = fullBudget({
    residentBytes: () => mib.resident * MIB,
    allocatedBytes: () => mib.allocated * MIB,
    collect: (type) => void (type !== 'minor' && Object.assign(mib, { resident: 200, allocated: 110 })),
  });
  assert.ok(budget.claim().take('responses', 72 * MIB));
  assert.equal(mib.resident, 200);
  mib.resident = 370;
  budget.tick(100);
  assert.equal(budget.fits('responses', 72 * MIB), false);
  assert.ok(budget.fits('requests', 3 * MIB));
  assert.ok(budget.fits('connections', 10_000));
});

test('granted claims never exceed the headroom, and closing them leaves the budget as it was', () => {
  const step = fc.record({
    claim: fc.nat(5),
    use: fc.constantFrom('connections', 'requests', 'responses' as const),
    bytes: fc.oneof(fc.nat(100_000), fc.nat(8 * MIB), fc.nat(200 * MIB)),
    isRelease: fc.boolean(),
  });
  const property = fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
    const budget = fullBudget();
    const claims = Array.from({ length: 6 }, () => budget.claim());
    for (const { claim, use, bytes, isRelease } of steps) {
      if (isRelease) claims[claim]?.set(use, 0);
      else claims[claim]?.take(use, bytes);
      const { connections, requests, responses } = budget.used;
      assert.ok(connections + requests + responses <= budget.headroomBytes);
    }
    for (const claim of claims) claim.close();
    assert.deepEqual(budget.used, NOTHING);
    assert.ok(budget.claim().take('requests', 40 * MIB));
    assert.equal(budget.fits('requests', MIB), false);
  });
  fc.assert(property, { seed: Number(process.env['KEELSON_SEED'] ?? 1) });
});

/** Returns a process of 384 MiB whose garbage stays until a full collection. */
function littered(garbageBytes: number) {
  const process = {
    garbageBytes,
    residentBytes: () => 200 * MIB + process.garbageBytes,
    allocatedBytes: () => 100 * MIB + process.garbageBytes,
    collect: (type: string) => {
      if (type !== 'minor') process.garbageBytes = 0;
    },
  };
  return process;
}

test('garbage that was live during the last collection does not block claims once it is reported', () => {
  const process = littered(0);
  const budget = fullBudget(process);
  process.garbageBytes = 100 * MIB;
  const { collect } = process;
  process.collect = () => undefined;
  budget.fits('responses', 8 * MIB);
  process.collect = collect;
  assert.equal(budget.fits('responses', MIB), false);
  budget.dropped(100 * MIB);
  assert.equal(budget.fits('responses', MIB), true);
});

test('the buffers of a copy are collected between ticks', () => {
  const process = littered(0);
  const budget = fullBudget(process);
  for (let i = 0; i < 500; i++) {
    process.garbageBytes += MIB;
    budget.passed(MIB);
    assert.ok(process.residentBytes() < 384 * MIB);
  }
});

test('the copies of large values are collected after every 4 MiB, and those of small ones are left to V8', () => {
  let collections = 0;
  const collectYoung = (): number => collections++;
  const budget = fullBudget({
    residentBytes: () => 0,
    allocatedBytes: () => 0,
    collect: () => undefined,
    collectYoung,
  });
  for (let i = 0; i < 10_000; i++) budget.copied(1000);
  assert.equal(collections, 0);
  for (let i = 0; i < 9; i++) budget.copied(MIB);
  assert.equal(collections, 2);
});
