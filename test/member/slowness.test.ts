import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Slowness, type Waits } from '../../member/background/slowness.ts';
import { HandClock } from './hand-clock.ts';

const IDLE: Waits = {
  writeSinceMs: undefined,
  readSinceMs: undefined,
  diskMs: 0,
  hasLeader: true,
  isLeader: true,
  isBackendBehind: false,
};

for (const [name, change, stepMs, expected] of [
  ['an idle member', {}, 100, /^$/],
  ['a slow disk', { diskMs: 400 }, 100, /^100 slowDisk .*\n30100 slowDisk .*$/],
  ['a write on a slow disk', { writeSinceMs: 0, diskMs: 200 }, 100, /^300 slowWrite .* the log\n30300 .*$/],
  ['slow followers', { writeSinceMs: 0 }, 100, /^300 slowWrite .*followers.*\n30300 .*$/],
  ['a read without a leader', { readSinceMs: 0, hasLeader: false }, 100, /^300 slowRead .*no leader\n30300 .*$/],
  ['a stalled process', { writeSinceMs: 0, diskMs: 900 }, 1000, /^1000 slowProcess .*\n31000 slowProcess .*$/],
] as const)
  test(`the warnings of 40 seconds for ${name}`, () => {
    const clock = new HandClock();
    const lines: string[] = [];
    const slowness = new Slowness({
      clock,
      tickMs: 100,
      slowMs: 300,
      waits: () => (clock.nowMs() === 0 ? IDLE : { ...IDLE, ...change }),
      onEvent: (event) => lines.push(`${clock.nowMs()} ${event.type} ${'cause' in event && event.cause}`),
    });
    for (; clock.nowMs() < 40_000; clock.pass(stepMs)) slowness.tick();
    assert.match(lines.join('\n'), expected);
  });
