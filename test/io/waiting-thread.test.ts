import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WAITING_LIMITS, WaitingThread } from '../../io/node/waiting-thread.ts';

const { maxBytes, lookMs, slowMs, maxCreditMs, restTimes } = WAITING_LIMITS;

/** A thread whose times the test sets. */
function toldThread(): { readonly thread: WaitingThread; readonly now: { atMs: number; activeMs: number } } {
  const now = { atMs: 0, activeMs: 0 };
  return { thread: new WaitingThread(() => ({ ...now })), now };
}

test('an idle thread waits for short writes, and only for those', () => {
  const { thread } = toldThread();
  assert.equal(thread.mayWait(maxBytes, 1), true);
  assert.equal(thread.mayWait(maxBytes + 1, 1), false);
});

test('a busy thread does not wait, and does again when it has time', () => {
  const { thread, now } = toldThread();
  now.atMs = lookMs;
  now.activeMs = lookMs * 0.9;
  assert.equal(thread.mayWait(1, now.atMs), false);
  now.atMs += lookMs;
  assert.equal(thread.mayWait(1, now.atMs), true);
});

test('waiting time does not count as work', () => {
  const { thread, now } = toldThread();
  for (let atMs = 0; atMs < lookMs; atMs++) thread.waited(atMs, atMs + 0.9);
  now.atMs = lookMs;
  now.activeMs = lookMs * 0.95;
  assert.equal(thread.mayWait(1, now.atMs), true);
});

test('it pauses after a write beyond its credit', () => {
  const { thread } = toldThread();
  const tookMs = 2 * maxCreditMs;
  thread.waited(0, tookMs);
  const restMs = tookMs * restTimes;
  assert.equal(thread.mayWait(1, tookMs + restMs - 1), false);
  assert.equal(thread.mayWait(1, tookMs + restMs), true);
});

/** Returns the fraction of time that an idle thread waits when consecutive writes take these times in turn. */
function waitedShare(timesMs: readonly number[]): number {
  const { thread, now } = toldThread();
  for (let i = 0; i < 20_000; i++) {
    const tookMs = timesMs[i % timesMs.length] as number;
    if (thread.mayWait(1, now.atMs)) {
      thread.waited(now.atMs, now.atMs + tookMs);
      now.activeMs += tookMs;
    }
    now.atMs += tookMs;
  }
  return now.activeMs / now.atMs;
}

test('a slow write among quick ones does not make it pause', () => {
  assert.equal(waitedShare([...new Array<number>(20).fill(slowMs / 4), 8 * slowMs]), 1);
});

test('a slow disk takes about 1 % of the thread', () => {
  for (const times of [2, 10, 100]) assert.ok(waitedShare([times * slowMs]) < 0.012, `writes of ${times} ms`);
});

test('a thread that works all the time between its waits is busy, however long they are', () => {
  const { thread, now } = toldThread();
  for (let atMs = 0; atMs < lookMs; atMs++) thread.waited(atMs, atMs + 0.7);
  now.atMs = lookMs;
  now.activeMs = lookMs;
  assert.equal(thread.mayWait(1, now.atMs), false);
});
