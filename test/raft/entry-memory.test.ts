import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../base/prng.ts';
import { EntryMemory } from '../../raft/entry-memory.ts';

interface Kept {
  readonly address: number;
  readonly data: Uint8Array;
}

test('data reads back unchanged after memory is released and reused', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Prng(seed);
    const memory = new EntryMemory();
    let kept: Kept[] = [];
    const lent: { readonly view: Uint8Array; readonly data: Uint8Array }[] = [];
    for (let step = 0; step < 3_000; step++) {
      const length = random.chance(0.02) ? random.between(0, 200_000) : random.between(0, 3) * random.between(0, 5_000);
      const data = new Uint8Array(length).fill(random.between(1, 255));
      kept.push({ address: memory.add(data.slice()), data });
      if (random.chance(0.02)) {
        const { address, data: expected } = random.pick(kept);
        lent.push({ view: memory.read(address, expected.length), data: expected });
      }
      if (!random.chance(0.003)) continue;
      kept = kept.slice(random.between(0, kept.length));
      memory.releaseBefore(kept[0]?.address);
    }
    for (const { address, data } of kept) assert.deepEqual(memory.read(address, data.length), data);
    for (const { view, data } of lent) assert.deepEqual(view, data, 'what was read stays what it was');
  }
});

test('small entries between large ones are stored together', () => {
  const memory = new EntryMemory();
  const addresses: number[] = [];
  for (let i = 0; i < 200; i++) {
    addresses.push(memory.add(new Uint8Array(100).fill(i)));
    memory.add(new Uint8Array(70_000));
  }
  const views = addresses.map((address) => memory.read(address, 100));
  assert.equal(new Set(views.map((view) => view.buffer)).size, 1);
  for (const [i, view] of views.entries()) assert.deepEqual(view, new Uint8Array(100).fill(i));
});
