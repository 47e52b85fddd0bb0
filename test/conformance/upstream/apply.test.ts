/** Compares server-side apply for built-in kinds with apimachinery's, which uses the schema in client-go. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import { Prng } from '../../../base/prng.ts';
import { echoServices } from '../../apiserver/services.ts';
import { askGo } from '../go/programs.ts';
import { historyOf, type Outcome, play } from './apply/histories.ts';
import { ownershipDifferences, type RealType } from './apply/types.ts';
import { withoutTimes } from './custom-resources/comparison.ts';
import { seeds } from './seeds.ts';

const [declared = []] = await askGo<RealType[]>('apply', [[]]);
const types = new Map(declared.map((type) => [type.name, type]));
const patchable = builtInResources(echoServices).filter(({ verbs }) => verbs.includes('patch'));
const kinds = patchable.filter(({ schema }) => types.has(schema.name));

test('client-go has every kind, except those of the extension servers', () => {
  const missing = patchable.filter((definition) => !kinds.includes(definition)).map(({ kind }) => kind);
  assert.deepEqual(missing.sort(), ['APIService', 'CustomResourceDefinition']);
});

test("every list and map has upstream's type, keys and defaults of keys", () => {
  const found = kinds.flatMap(({ kind, schema }) => [
    ...ownershipDifferences(types, { namedType: schema.name ?? '' }, schema, kind),
  ]);
  assert.deepEqual([...new Set(found)], []);
});

const comparable = ({ object, conflicts, failed }: Outcome = {}) => ({
  object: object && withoutTimes(object),
  conflicts: conflicts?.toSorted(),
  failed,
});

for (const seed of seeds(3))
  test(`a history of each kind has upstream's objects, managers and conflicts: seed ${seed}`, async () => {
    const random = new Prng(seed);
    const histories = kinds.map((definition) => historyOf(random, types, definition));
    const real = await askGo<Outcome[]>('apply', histories);
    for (const [i, definition] of kinds.entries())
      for (const [step, own] of play(definition, histories[i] ?? []).entries()) {
        const at = `${definition.kind}, write ${step}`;
        assert.deepEqual({ [at]: comparable(own) }, { [at]: comparable(real[i]?.[step]) });
      }
    assert.ok(real.flat().some(({ conflicts }) => conflicts !== undefined));
  });
