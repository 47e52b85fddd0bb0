import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '../../base/brand.ts';
import { Prng } from '../../base/prng.ts';
import { SimDisk } from '../../chaos/sim/disk.ts';
import { MemoryBudget } from '../../io/memory-budget.ts';
import { OlderMembers } from '../../member/background/older-members.ts';

const MIB = 2 ** 20;
const REPORTS = {
  old: { cachesValues: false, allCacheValues: false },
  new: { cachesValues: true, allCacheValues: false },
  sure: { cachesValues: true, allCacheValues: true },
  down: undefined,
};

/** With 384 MiB, 0.6.0 has a shortage at 72 MiB of values, and cannot hold 80. */
const CASES: readonly (readonly [
  marked: boolean,
  peers: readonly (keyof typeof REPORTS)[],
  mib: number,
  limited: boolean,
  warns: boolean,
])[] = [
  [false, [], 1, false, false],
  [false, ['new', 'new'], 1, false, false],
  [false, ['new', 'old'], 1, true, false],
  [false, ['new', 'down'], 75, true, false],
  [false, ['sure', 'down'], 75, false, true],
  [false, ['sure', 'old'], 1, true, false],
  [false, ['down', 'down'], 500, false, true],
  [false, ['new', 'old'], 500, true, false],
  [true, ['down', 'down'], 1, false, false],
  [true, ['new', 'old'], 1, true, false],
  [true, ['new', 'old'], 500, false, true],
];

for (const [wasUpgraded, peers, mib, isLimited, warns] of CASES)
  test(`${wasUpgraded ? 'with' : 'without'} a mark, peers [${peers}] and ${mib} MiB, the limit of 0.6.0 ${isLimited ? 'applies' : 'is lifted'}`, async () => {
    const disk = new SimDisk({ prng: new Prng(1) });
    await disk.makeDirectory('/d/backend');
    if (wasUpgraded) await disk.writeFileAtomically('/d/backend/UPGRADED', new Uint8Array(0));
    const member = {
      budget: new MemoryBudget(384 * MIB),
      config: { dataDir: '/d' },
      io: { disk },
      otherMembers: () => peers.map((_, i) => ({ ID: BigInt(i) })),
      machine: { size: () => ({ keys: 1, liveBytes: mib * MIB }), members: () => [{}] },
    } as unknown as ConstructorParameters<typeof OlderMembers>[0];
    const events: string[] = [];
    const older = new OlderMembers(member, { wasUpgraded, onEvent: ({ type }) => events.push(type) });
    for (const [i, name] of peers.entries()) if (name !== 'down') older.heard(BigInt(i) as MemberId, REPORTS[name]);
    older.tick();
    older.tick();
    await older.recorded;
    assert.equal(Math.round(older.dataLimitBytes / MIB), isLimited ? 72 : Number.POSITIVE_INFINITY);
    assert.equal(await disk.exists('/d/backend/UPGRADED'), !isLimited);
    assert.deepEqual(events, warns ? ['downgradeNeedsMemory'] : []);
  });
