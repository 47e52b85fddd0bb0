import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, Term } from '../../base/brand.ts';
import { BackendWriter } from '../../member/apply/backend-writer.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import { encodeLogCommand } from '../../proto/command.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';
import { createMachine } from '../../storage/machine/create.ts';
import { HandClock } from './hand-clock.ts';

const { backendPauseMs, backendLeastPauseMs, backendBatchOps, maxUnwrittenOps } = MEMBER_LIMITS;

/** A writer beside a machine, whose batches are counted and can be held up. */
class World {
  readonly clock = new HandClock();
  readonly machine = createMachine();
  /** Operations of each batch that was begun. */
  readonly batches: number[] = [];
  /** `writtenIndex` at the time when each batch was reported. */
  readonly toldAt: number[] = [];
  readonly writer: BackendWriter;
  #release: (() => void) | undefined;
  #held: Promise<void> | undefined;

  constructor(backend: Backend) {
    const counted = Object.create(backend, {
      write: {
        value: async (ops: readonly BackendOp[]) => {
          this.batches.push(ops.length);
          await this.#held;
          await backend.write(ops);
        },
      },
    }) as Backend;
    const persisted = Number.MAX_SAFE_INTEGER as Index;
    const callbacks = {
      onWritten: () => void this.toldAt.push(this.writer.writtenIndex),
      onDamage: () => undefined,
      onFailure: (error: unknown) => assert.fail(String(error)),
    };
    this.writer = new BackendWriter(counted, this.machine, { clock: this.clock, persisted, ...callbacks });
  }

  static async open(): Promise<World> {
    const world = new World(await new MemoryBackends().open('/db'));
    await world.put(1); // after a long idle period, the write starts immediately
    assert.equal(world.batches.length, 1);
    return world;
  }

  async put(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      const index = (this.machine.applied + 1) as Index;
      const data = encodeLogCommand(BigInt(index), { case: 'put', put: { ...EMPTY_PUT_REQUEST, key: `k${index}` } });
      this.machine.apply({ index, term: 1 as Term, type: 'normal', data });
      this.writer.applied(data.length, 1);
    }
    await settled();
  }

  hold(): void {
    this.#held = new Promise((resolve) => {
      this.#release = resolve;
    });
  }

  async release(): Promise<void> {
    this.#held = undefined;
    this.#release?.();
    await settled();
  }
}

/** Resolves when all work that needs no time is done. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)));

test('a reported batch counts as written, so the log is shortened by the last batch too', async () => {
  const world = await World.open();
  await world.put(3);
  world.clock.pass(backendPauseMs);
  await settled();
  assert.deepEqual(world.toldAt, [1, 4]);
});

test('a few writes are batched for the whole pause', async () => {
  const world = await World.open();
  await world.put(10);
  world.clock.pass(backendPauseMs - 1);
  await settled();
  assert.equal(world.batches.length, 1);
  world.clock.pass(1);
  await settled();
  assert.equal(world.batches.length, 2);
});

test('many are batched for the minimum pause', async () => {
  const world = await World.open();
  await world.put(backendBatchOps);
  world.clock.pass(backendLeastPauseMs - 1);
  await world.put(1);
  assert.equal(world.batches.length, 1);
  world.clock.pass(1);
  await world.put(1);
  assert.equal(world.batches.length, 2);
  world.clock.pass(backendLeastPauseMs);
  await world.put(backendBatchOps);
  assert.equal(world.batches.length, 3);
});

test('a caller that waits for a write is not delayed', async () => {
  const world = await World.open();
  await world.put(1);
  await world.writer.reached(world.machine.applied);
  assert.equal(world.batches.length, 2);
});

test('the writer is full while too many writes are pending, and accepts more once they are written', async () => {
  const world = await World.open();
  world.hold();
  await world.put(1);
  const first = world.writer.reached(world.machine.applied);
  await settled();
  assert.equal(world.batches.length, 2, 'it is under way');
  await world.put(maxUnwrittenOps);
  await world.put(1);
  assert.equal(world.writer.isFull, true);
  let hasRoom = false;
  const room = world.writer.waitForCapacity().then(() => {
    hasRoom = true;
  });
  await settled();
  assert.equal(hasRoom, false);
  await world.release();
  await first;
  await room;
  assert.equal(world.writer.isFull, false);
  assert.ok((world.batches.at(-1) ?? 0) >= maxUnwrittenOps);
});
