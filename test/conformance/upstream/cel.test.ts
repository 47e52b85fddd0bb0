/** Compares Keelson's CEL with that of k8s.io/apiserver: its declarations, and generated expressions over all of them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileDeviceExpression, estimateSelector } from '../../../apiserver/api/resource/device-expressions.ts';
import { allFunctions, isOffered } from '../../../apiserver/cel/environment.ts';
import { typeText } from '../../../apiserver/cel/types.ts';
import { featuresOf, isAvailable } from '../../../apiserver/scheme/features.ts';
import { RELEASES } from '../../../apiserver/scheme/releases.ts';
import { askGo } from '../go/programs.ts';
import { batchesOf, isInternal, selectorsOf } from './cel/batches.ts';
import { comparable, differenceOf } from './cel/differences.ts';
import { evaluateAll, type Outcome } from './cel/outcome.ts';
import { type Declarations, MACROS, signatureText } from './cel/signatures.ts';
import { seeds } from './seeds.ts';

const [stored, ...byRelease] = await askGo<Declarations>('cel', [{}, ...RELEASES.map((release) => ({ release }))]);
assert.ok(stored);

/** The checker knows these without a declaration. */
const LAZY_OPERATORS = ['_&&_', '_||_', '_?_:_'];

const realSignatures = (declarations: Declarations | undefined) =>
  declarations?.overloads
    .filter((signature) => !isInternal(signature) && !LAZY_OPERATORS.includes(signature.name))
    .map(signatureText)
    .sort();

const ownSignatures = (isWanted: (name: string) => boolean) =>
  [...allFunctions().values()]
    .flat()
    // Only mutating policies have this library.
    .filter(({ name }) => isWanted(name) && !name.startsWith('jsonpatch.'))
    .map((form) => signatureText({ ...form, params: form.params.map(typeText), result: typeText(form.result) }))
    .sort();

test("stored expressions have exactly upstream's overloads and macros", () => {
  assert.deepEqual(
    ownSignatures(() => true),
    realSignatures(stored),
  );
  assert.deepEqual(new Set(MACROS.map(({ name }) => name)), new Set(stored.macros));
});

for (const [i, release] of RELEASES.entries())
  test(`new expressions have exactly upstream's overloads in ${release}`, () => {
    const features = featuresOf(release);
    const offered = ownSignatures((name) => isOffered(name, (wanted) => isAvailable(features, wanted)));
    assert.deepEqual(offered, realSignatures(byRelease[i]));
  });

for (const seed of seeds(3)) {
  test(`expressions have upstream's types, values, errors and costs: seed ${seed}`, async () => {
    const batches = batchesOf(seed, stored);
    const real = (await askGo<Outcome[]>('cel', batches)).flat();
    const sources = batches.flatMap(({ expressions }) => expressions);
    const unknown = batches.flatMap(evaluateAll).flatMap((own, i) => {
      const difference = differenceOf(sources[i] ?? '', real[i] as Outcome, own);
      return difference === undefined || difference.reason !== undefined
        ? []
        : [{ source: sources[i], real: real[i], own }];
    });
    assert.deepEqual(unknown, []);
    assert.ok(
      real.filter(({ value }) => value !== undefined).length > real.length / 2,
      'most expressions have a value',
    );
  });

  test(`the device selectors that upstream accepts have its estimates: seed ${seed}`, async () => {
    const selectors = selectorsOf(seed, stored);
    const [costs = []] = await askGo<(number | null)[]>('cel', [{ selectors }]);
    for (const [i, source] of selectors.entries()) {
      const cost = costs[i];
      if (cost !== null)
        assert.equal(comparable(estimateSelector(compileDeviceExpression(source))), comparable(cost), source);
    }
    assert.ok(costs.filter((cost) => cost !== null).length > costs.length / 2, 'most selectors compile');
  });
}
