import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EventCorrelator } from '../../../apiserver/controller-runner/event-correlation.ts';

describe('the correlation of events', () => {
  it('combines the tenth and later similar events into one, until none arrives for ten minutes', () => {
    const events = new EventCorrelator();
    const combine = (i: number, nowMs = 0): string => events.combine('group', `Created pod: ${i}`, nowMs).message;
    for (let i = 1; i < 10; i++) assert.equal(combine(i), `Created pod: ${i}`);
    assert.equal(combine(9), 'Created pod: 9', 'the same one again is no other');
    assert.equal(combine(10), '(combined from similar events): Created pod: 10');
    assert.equal(events.combine('group', 'one', 0).key, events.combine('group', 'two', 0).key);
    assert.equal(events.combine('another', 'one', 0).message, 'one');
    assert.equal(combine(11, 600_000), '(combined from similar events): Created pod: 11');
    assert.equal(combine(12, 1_200_001), 'Created pod: 12');
  });

  it('allows a reporter a burst of 25 events for an object, and then one every five minutes', () => {
    const events = new EventCorrelator();
    const countAt = (nowMs: number): number => {
      let count = 0;
      while (events.mayWrite('reporter and object', nowMs)) count++;
      return count;
    };
    assert.deepEqual([countAt(0), countAt(299_999), countAt(300_000), countAt(86_400_000)], [25, 0, 1, 25]);
    assert.ok(events.mayWrite('another', 0));
  });
});
