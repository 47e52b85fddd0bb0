import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unifiedDiff } from '../../../apiserver/api/meta/unified-diff.ts';
import { fieldInvalid, invalid, STATUS_LIMITS } from '../../../apiserver/errors.ts';
import { byName, groupBy, isAmong, repeats } from '../../../apiserver/scheme/lists.ts';

const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i);

test('searches in lists', () => {
  assert.deepEqual(repeats(['a', 'b', 'a', undefined, undefined]), [false, false, true, false, true]);
  assert.deepEqual(Object.fromEntries(groupBy(numbers(3), (i) => i % 2)), { 0: [0, 2], 1: [1] });
  const twice = numbers(2).map((i) => ({ name: 'a', i }));
  assert.equal(byName(twice).get('a')?.i, 0);
  for (const list of [numbers(3), numbers(300)]) assert.deepEqual([isAmong(list, 2), isAmong(list, -1)], [true, false]);
});

test('a Status has a bounded number of causes and a bounded size', () => {
  const kind = { group: '', kind: 'Pod' };
  const items = numbers(5000);
  const small = items.map((i) => fieldInvalid(`a[${i}]`, i, 'bad'));
  const many = invalid(kind, 'p', small);
  assert.equal(many.details?.causes?.length, STATUS_LIMITS.maxCauses);
  assert.match(many.message, /, and 4000 more errors\]$/);
  const large = items.map((i) => fieldInvalid(`a[${i}]`, items, 'bad'));
  assert.ok(invalid(kind, 'p', large).message.length < 2 * STATUS_LIMITS.maxCharacters);
});

test('the diff of long values shows the changed line', () => {
  const changed = numbers(50_000).map((i) => (i === 100 ? -1 : i));
  const diff = '@@ -99,7 +99,7 @@\n  97,\n  98,\n  99,\n- 100,\n+ -1,\n  101,\n  102,\n  103,\n';
  assert.equal(unifiedDiff(numbers(50_000), changed), diff);
});
