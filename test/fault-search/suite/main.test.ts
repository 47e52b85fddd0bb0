import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseFlags } from '../../../config/values.ts';
import { CHAOS_SUITE_FLAGS } from '../../../fault-search/flags.ts';
import { SUITE_KINDS } from '../../../fault-search/suite/fault.ts';
import { selectionOf } from '../../../fault-search/suite/main.ts';

const WRITE = {
  test: 'emits an event',
  sender: 'controller',
  verb: 'update',
  resource: 'pods',
  nth: 1,
  site: '',
} as const;

function selected(flags: Readonly<Record<string, string>>): string {
  const selects = selectionOf(parseFlags(CHAOS_SUITE_FLAGS, new Map(Object.entries(flags))));
  return SUITE_KINDS.filter((kind) => selects({ ...WRITE, kind })).join();
}

describe("a suite's faults", () => {
  for (const [flags, expected] of [
    [{ faults: 'conflict,watch' }, 'conflict,delay-watch,expire-watch'],
    [{ faults: 'failed-write,lost-response,late-watch,broken-watch' }, 'error,lose-response,delay-watch,expire-watch'],
    [{ faults: 'write', skip: 'lose-response*emits an event' }, 'error,conflict'],
    [{ faults: 'write', skip: 'lost-response*emits an event' }, 'error,conflict'],
    [{ faults: 'write', skip: 'failed-write at' }, 'lose-response,conflict'],
    [{ faults: 'write', skip: 'error at' }, 'lose-response,conflict'],
    [{ faults: 'write', skip: 'error' }, 'error,lose-response,conflict'],
    [{ faults: 'write', skip: 'reject' }, 'error,lose-response,conflict'],
  ] as const)
    it(`with ${JSON.stringify(flags)} are ${expected}`, () => assert.equal(selected(flags), expected));

  for (const faults of ['kill', 'read', 'error,melt'])
    it(`cannot be ${faults}`, () => assert.throws(() => selected({ faults }), /--faults: must be some of error, /));
});
