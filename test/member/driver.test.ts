import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index, MemberId, Term } from '../../base/brand.ts';
import { Driver } from '../../member/driver.ts';
import { RAFT_DEFAULTS } from '../../raft/limits.ts';
import { createRaft } from '../../raft/node.ts';
import type { Wal } from '../../storage/wal/wal.ts';
import { HandClock } from './hand-clock.ts';

const SELF = 1n as MemberId;
const START = { term: 0 as Term, index: 0 as Index };
const CONF = { voters: [SELF], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

/** A single member and a record of its loop's actions; the test triggers each turn. */
class Loop {
  readonly done: string[] = [];
  readonly driver: Driver;
  #turns: (() => void)[] = [];

  constructor() {
    const hardState = { term: START.term, vote: 0n as MemberId, commit: START.index };
    const state = { hardState, snapshot: { ...START, conf: CONF }, entries: [], applied: START.index };
    const raft = createRaft({ ...RAFT_DEFAULTS, id: SELF, seed: 1 }, state);
    const nothing = (): void => undefined;
    const unused = (): Promise<never> => Promise.reject(new Error('no snapshot was expected'));
    this.driver = new Driver({
      raft,
      wal: this.#log(),
      clock: new HandClock(),
      tickMs: 100,
      soon: (run) => this.#turns.push(run),
      apply: (entries, when) => {
        this.done.push(`apply ${entries.map(({ index }) => index)} ${when}`);
        this.driver.applied(entries.at(-1)?.index as Index);
      },
      send: nothing,
      onRead: nothing,
      onReadDropped: nothing,
      onRole: nothing,
      onTick: nothing,
      onAppending: nothing,
      onPersisted: nothing,
      keepChunks: unused,
      install: unused,
      readChunk: unused,
      readEntries: unused,
      isBacklogged: () => false,
      onFailure: (error) => assert.fail(String(error)),
    });
    this.driver.start();
    raft.campaign();
  }

  propose(text: string): void {
    assert.notEqual(this.driver.append({ type: 'normal', data: Buffer.from(text) }), undefined);
  }

  /** Runs the turns that are scheduled so far, and returns their number. */
  async turn(): Promise<number> {
    const turns = this.#turns;
    this.#turns = [];
    for (const turn of turns) turn();
    await new Promise(setImmediate);
    return turns.length;
  }

  async settle(): Promise<void> {
    while ((await this.turn()) > 0);
  }

  #log(): Wal {
    const append: Wal['append'] = ({ entries = [] }) => {
      for (const { index } of entries) this.done.push(`write ${index}`);
      return Promise.resolve();
    };
    return { append } as Wal;
  }
}

test('committed entries are applied once new entries have been handed to the log', async () => {
  const loop = new Loop();
  await loop.settle();
  loop.propose('a');
  await loop.turn();
  loop.propose('b');
  await loop.settle();
  assert.deepEqual(loop.done.slice(-4), ['write 2', 'write 3', 'apply 2 soon', 'apply 3 now']);
  await loop.driver.stop();
});

test('an event without effect schedules no turn', async () => {
  const loop = new Loop();
  await loop.settle();
  loop.propose('a');
  assert.equal(await loop.turn(), 1, 'the entry goes to the disk');
  assert.equal(await loop.turn(), 1, 'it is there, and so it is committed');
  assert.equal(await loop.turn(), 0, 'it is applied');
  await loop.driver.stop();
});
