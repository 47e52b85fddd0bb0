import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JsonObject } from '../../fault-search/state/entry.ts';
import { creationOf, findRepeatedWork } from '../../fault-search/state/repeated-work.ts';
import { object } from './entries.ts';

interface Work {
  readonly kind: string;
  readonly metadata?: (suffix: string) => JsonObject;
  readonly step?: number;
  readonly stays?: boolean;
}

let serial = 10_000;

function runOf({ kind, metadata, step = 1, stays }: Work, count: number) {
  const entries = Array.from({ length: count }, () => object(kind, { name: 'm', ...metadata?.(String(serial++)) }, {}));
  const creations = entries.flatMap((entry) => creationOf(entry, step, new Set(['gone'])) ?? []);
  return { step: 1, creations, snapshots: [[], stays ? entries : []] };
}

const CASES: readonly (readonly [name: string, work: Work, subject: string | undefined])[] = [
  ['a Job', { kind: 'Job' }, 'Job default/m'],
  ['a Job that stays', { kind: 'Job', stays: true }, 'Job default/m'],
  ['a generated name', { kind: 'Pod', metadata: (s) => ({ name: `m-${s}`, generateName: 'm-' }) }, 'Pod default/m-*'],
  ['a random name', { kind: 'Job', metadata: (s) => ({ name: `m-${s}` }) }, 'Job default/m-*'],
  ['a temporary object', { kind: 'ConfigMap' }, 'ConfigMap default/m'],
  ['an ordinary child', { kind: 'ConfigMap', stays: true }, undefined],
  ["the program's start", { kind: 'Job', step: 0 }, undefined],
  ['an orphan', { kind: 'Job', metadata: () => ({ ownerReferences: [{ uid: 'gone' }] }) }, undefined],
  ["a Job's Pod", { kind: 'Pod', metadata: () => ({ ownerReferences: [{ apiVersion: 'batch/v1' }] }) }, undefined],
];

describe('more creations than in any baseline run', () => {
  for (const [name, work, subject] of CASES)
    it(`are ${subject ? 'reported' : 'not reported'} for ${name}`, () => {
      for (const usual of [1, 2])
        for (const actual of [0, 1, 2, 3])
          assert.deepEqual(
            findRepeatedWork([runOf(work, 1), runOf(work, usual)], runOf(work, actual)).map((one) => one.subject),
            subject !== undefined && actual > usual ? [subject] : [],
          );
    });
});
