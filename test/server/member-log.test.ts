import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberEvent } from '../../member/observer.ts';
import { eventLog } from '../../server/member/log.ts';
import type { Logger } from '../../server/process/log.ts';

/** Returns the log lines for these events, each at the given number of seconds after the start. */
function linesOf(events: readonly (readonly [seconds: number, event: MemberEvent])[]): readonly string[] {
  const lines: string[] = [];
  let nowMs = 0;
  const to =
    (level: string) =>
    (fields: object, message: string): void =>
      void lines.push(`${nowMs / 1000} ${level} ${message} ${'reason' in fields ? fields.reason : ''}`.trim());
  const logger = { debug: to('debug'), info: to('info'), warn: to('warn') } as unknown as Logger;
  const log = eventLog(logger, () => nowMs);
  for (const [seconds, event] of events) {
    nowMs = seconds * 1000;
    log(event);
  }
  return lines;
}

test('the routine expiry of leases is logged only for debugging', () => {
  assert.deepEqual(linesOf([[0, { type: 'leasesExpired', count: 1 }]]), ['0 debug leasesExpired']);
});

test('a lost member causes a warning, but one that has not started yet does not', () => {
  const disconnected = { type: 'disconnected', peer: 1n, reason: 'ECONNRESET' } as const;
  assert.deepEqual(
    linesOf([
      [0, { ...disconnected, wasConnected: false }],
      [1, { ...disconnected, wasConnected: true }],
    ]),
    ['0 info disconnected ECONNRESET', '1 warn disconnected ECONNRESET'],
  );
});
