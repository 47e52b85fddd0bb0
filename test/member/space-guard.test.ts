import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '../../base/brand.ts';
import { MemoryBudget } from '../../io/memory-budget.ts';
import { ShortageWatch } from '../../member/background/shortage-watch.ts';
import { SpaceGuard, type SpaceReport } from '../../member/background/space-guard.ts';
import type { AlarmChange } from '../../proto/gen/command.ts';
import { AlarmType } from '../../proto/gen/etcd.ts';
import type { ActiveAlarm, Machine } from '../../storage/machine/machine.ts';

/** A store whose size, disk and clock the test controls. */
class Fake {
  nowMs = 0;
  usedBytes = 0;
  freeBytes = 1_000_000;
  isLeader = true;
  voters = [1n];
  others: readonly SpaceReport[] = [{ memberId: 2n, hasShortage: false, appliedIndex: 0 }];
  /** While this is set, the log hangs, and collects the functions that let its writes continue. */
  hanging: (() => void)[] | undefined;
  alarms: readonly ActiveAlarm[] = [];
  readonly changes: string[] = [];
  readonly guard = new SpaceGuard({
    clock: { nowMs: () => this.nowMs, turn: async () => {}, wallMs: () => 0, after: () => () => undefined },
    self: 1n as MemberId,
    quotaBytes: 1000,
    limits: { spaceCheckMs: 100, clearAlarmMs: 1000 },
    machine: () =>
      ({
        alarms: (type: number) => this.alarms.filter(({ alarm }) => alarm === type),
        conf: () => ({ voters: this.voters }),
        size: () => ({ keys: 0, liveBytes: 0, usedBytes: this.usedBytes }),
        members: () => [{ ID: 1n }, { ID: 2n }],
      }) as unknown as Machine,
    isLeader: () => this.isLeader,
    raise: async (change) => {
      if (this.hanging !== undefined) await new Promise<void>((resolve) => this.hanging?.push(resolve));
      this.#apply(change);
    },
    watch: new ShortageWatch({
      minFreeDiskBytes: 500,
      budget: new MemoryBudget(),
      machine: () => assert.fail('without a limit, memory is not measured'),
      otherBytes: () => 0,
      freeDiskBytes: async () => this.freeBytes,
      onEvent: () => undefined,
    }),
    survey: async () => this.others,
    moveLeader: async (to) => void this.changes.push(`move ${to}`),
  });

  async pass(ms: number): Promise<void> {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; ) {
      this.nowMs += 100;
      this.guard.tick();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  #apply({ memberID, active }: AlarmChange): void {
    this.changes.push(`${active ? 'raise' : 'clear'} ${memberID} at ${this.nowMs}`);
    this.alarms = this.alarms.filter((alarm) => alarm.memberID !== memberID);
    if (active) this.alarms = [...this.alarms, { memberID, alarm: AlarmType.NOSPACE, automatic: true }];
  }
}

test('an exceeded quota is reported once, and cleared after a while well below it', async () => {
  const fake = new Fake();
  fake.usedBytes = 990;
  await Promise.all([fake.guard.exceeded(), fake.guard.exceeded()]);
  await fake.guard.exceeded();
  await fake.pass(2000);
  fake.usedBytes = 850; // below, but not well below
  await fake.pass(2000);
  fake.usedBytes = 700;
  await fake.pass(500);
  fake.usedBytes = 900; // not for long enough
  await fake.pass(500);
  fake.usedBytes = 700;
  await fake.pass(2000);
  assert.deepEqual(fake.changes, ['raise 1 at 0', 'clear 1 at 6100']);
});

test('a log that hangs while an alarm is cleared: it is cleared once, and one that is raised then stays', async () => {
  const fake = new Fake();
  fake.usedBytes = 990;
  await fake.guard.exceeded();
  fake.usedBytes = 700;
  fake.hanging = [];
  await fake.pass(3000);
  for (const resume of fake.hanging) resume();
  fake.hanging = undefined;
  await fake.pass(100);
  fake.usedBytes = 990;
  await fake.guard.exceeded();
  await fake.pass(1000);
  assert.deepEqual(
    fake.changes.map((change) => change.split(' ')[0]),
    ['raise', 'clear', 'raise'],
  );
});

test('a nearly full disk counts as full until it has twice as much free space', async () => {
  const fake = new Fake();
  fake.freeBytes = 499;
  await fake.pass(1000);
  fake.freeBytes = 700;
  await fake.pass(3000);
  fake.freeBytes = 1000;
  await fake.pass(3000);
  assert.deepEqual(fake.changes, ['raise 1 at 100', 'clear 1 at 5100']);
});

test('the leader clears the alarms of removed members only', async () => {
  const fake = new Fake();
  const alarm = AlarmType.NOSPACE;
  fake.isLeader = false;
  fake.alarms = [
    { memberID: 2n, alarm, automatic: true },
    { memberID: 3n, alarm, automatic: true },
    { memberID: 4n, alarm, automatic: false },
  ];
  await fake.pass(3000);
  assert.deepEqual(fake.changes, []);
  fake.isLeader = true;
  await fake.pass(3000);
  assert.deepEqual(fake.changes, ['clear 3 at 3100']);
});

for (const [members, alarm, usedBytes, expected] of [
  ['ok full ok', undefined, 0, []],
  ['full ok ok', undefined, 0, ['move 3']],
  ['full ok ok ok full', undefined, 0, ['move 4']],
  ['full full ok', undefined, 0, ['raise 1 at 100', 'raise 2 at 100']],
  ['ok full down', undefined, 0, ['raise 2 at 100']],
  ['full down down', undefined, 0, []],
  ['ok full down', 2n, 0, []],
  ['ok full ok', 2n, 0, ['clear 2 at 100']],
  ['ok down ok', 2n, 0, ['clear 2 at 100']],
  ['ok down ok', 2n, 990, []],
  ['ok ok ok', 2n, 0, []],
] as const)
  test(`the leader of "${members}" with ${usedBytes} bytes and ${alarm ? 'an' : 'no'} alarm`, async () => {
    const fake = new Fake();
    const states = members.split(' ');
    fake.usedBytes = usedBytes;
    fake.voters = states.map((_, i) => BigInt(i + 1));
    if (states[0] === 'full') fake.freeBytes = 0;
    fake.others = states.flatMap((state, i) =>
      i === 0 || state === 'down' ? [] : [{ memberId: BigInt(i + 1), hasShortage: state === 'full', appliedIndex: i }],
    );
    if (alarm) fake.alarms = [{ memberID: alarm, alarm: AlarmType.NOSPACE, automatic: true }];
    await fake.pass(100);
    assert.deepEqual(fake.changes, expected);
  });
