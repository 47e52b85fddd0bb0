import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Heap } from '../../base/heap.ts';
import { LinkedSet } from '../../base/linked-set.ts';
import { Prng } from '../../base/prng.ts';

const SEED = Number(process.env['KEELSON_SEED'] ?? 1);

it('a heap finds the same items as a sorted list, with a logarithmic number of comparisons', () => {
  const random = new Prng(SEED);
  const items = Array.from({ length: 128 }, () => ({ key: 0, heapIndex: -1 }));
  const present = new Set<(typeof items)[number]>();
  let comparisons = 0;
  const heap = new Heap<(typeof items)[number]>((a, b) => ++comparisons > 0 && a.key < b.key);
  for (let step = 0; step < 2_000; step++) {
    const item = random.pick(items);
    comparisons = 0;
    if (random.unit() < 0.3) {
      heap.delete(item);
      present.delete(item);
    } else {
      item.key = random.unit();
      heap.place(item);
      present.add(item);
    }
    assert.ok(comparisons <= 2 * Math.log2(items.length) + 1);
    const sorted = [...present].sort((a, b) => a.key - b.key);
    const accepts = ({ key }: { readonly key: number }): boolean => key > item.key;
    assert.equal(heap.find(accepts), sorted.find(accepts));
    assert.equal(heap.first, sorted[0]);
    assert.equal(heap.size, sorted.length);
  }
});

it('a linked set has the same ends as a Set', () => {
  const random = new Prng(SEED);
  const [linked, expected] = [new LinkedSet<number>(), new Set<number>()];
  for (let step = 0; step < 2_000; step++) {
    const item = random.between(0, 7);
    if (random.unit() < 0.5) assert.equal(linked.delete(item), expected.delete(item));
    else for (const set of [linked, expected]) set.add(item);
    const list = [...expected];
    assert.deepEqual([linked.size, linked.first, linked.last], [list.length, list[0], list.at(-1)]);
  }
});
