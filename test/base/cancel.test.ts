import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cancellation } from '../../base/cancel.ts';

function recorder(): { readonly called: string[]; readonly listener: (name: string) => () => void } {
  const called: string[] = [];
  return { called, listener: (name) => () => called.push(name) };
}

test('every remaining listener is called once, in the order of registration', () => {
  const { called, listener } = recorder();
  const signal = new Cancellation();
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(listener) as [() => void, () => void, () => void, () => void];
  signal.addEventListener('abort', a);
  signal.addEventListener('abort', b);
  signal.addEventListener('abort', c);
  signal.removeEventListener('abort', a);
  signal.removeEventListener('abort', c);
  signal.removeEventListener('abort', c);
  signal.addEventListener('abort', d);
  assert.equal(signal.aborted, false);
  signal.abort();
  signal.abort();
  assert.equal(signal.aborted, true);
  assert.deepEqual(called, ['b', 'd']);
});

test('a listener that is added or removed while others are called, or afterwards, is not called', () => {
  const { called, listener } = recorder();
  const signal = new Cancellation();
  signal.addEventListener('abort', () => {
    assert.equal(signal.aborted, true);
    signal.addEventListener('abort', listener('added'));
    called.push('first');
  });
  signal.abort();
  signal.addEventListener('abort', listener('late'));
  assert.deepEqual(called, ['first']);
});

test('a freed slot is reused', () => {
  const { called, listener } = recorder();
  const signal = new Cancellation();
  const gone = listener('gone');
  signal.addEventListener('abort', gone);
  signal.removeEventListener('abort', gone);
  signal.addEventListener('abort', listener('a'));
  signal.addEventListener('abort', listener('b'));
  signal.abort();
  assert.deepEqual(called, ['a', 'b']);
});
