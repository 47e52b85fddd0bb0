import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ArchiveError } from '../../backup/archive-error.ts';
import { stateAt } from '../../backup/read/restore.ts';
import { verifyArchive } from '../../backup/read/verify.ts';
import { Prng } from '../../base/prng.ts';
import { archiveOn, fixtureKeys, fixtureStore, keysOf } from '../backup/kit.ts';
import { HARM_NAMES, HARMS } from '../kit/harms.ts';

const kindOf = (name: string): string => /base|log|gap|files|timelines/.exec(name)?.[0] ?? name;

for (const [kind, other] of [
  ['format-3-encrypted', 'format-2-encrypted'],
  ['format-3-plain', 'format-2-plain'],
] as const) {
  test(`${kind}: whatever happens to an object, verify reports it, and a restore is right or fails`, async () => {
    const [objects, foreign] = [[...fixtureStore(kind).objects], [...fixtureStore(other).objects]];
    const newest = objects.findLast(([name]) => kindOf(name) === 'log')?.[0];
    const prng = new Prng(1);
    for (const [i, [name, own]] of objects.entries()) {
      const isAlike = ([each]: readonly [string, Buffer]): boolean => kindOf(each) === kindOf(name);
      const another = foreign.findLast(isAlike)?.[1] ?? Buffer.from('another archive');
      const versions = { own, foreign: another, older: objects.slice(0, i).findLast(isAlike)?.[1] ?? another };
      for (const harm of HARM_NAMES) {
        // Nothing refers to the newest segment.
        if (harm === 'missing' && name === newest) continue;
        const [store, content] = [fixtureStore(kind), HARMS[harm](versions, prng)];
        if (content === undefined) store.objects.delete(name);
        else store.objects.set(name, content);
        const archive = archiveOn(store, fixtureKeys(kind));
        const isReported = (error: unknown): boolean => error instanceof ArchiveError || assert.fail(error as Error);
        const isNoticed = await verifyArchive(archive).then(({ problems }) => problems.length > 0, isReported);
        const state = await stateAt(archive, { type: 'latest' }).then(({ machine }) => keysOf(machine), isReported);
        // A restore does not need a gap, or a segment without entries.
        assert.ok(isNoticed || (harm === 'missing' && state !== true), `${name}: ${harm}`);
        if (state !== true) assert.equal(state, 'a=4 c=3 leased=x', `${name}: ${harm}`);
      }
    }
  });
}
