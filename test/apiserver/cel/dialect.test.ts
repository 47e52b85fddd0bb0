/** Results on which Keelson agrees with upstream's libraries; `conformance/upstream/cel.test.ts` has the comparison. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expressionTypes } from '../../../apiserver/api/admissionregistration/expression-types.ts';
import {
  compileDeviceExpression,
  validateDeviceExpression,
} from '../../../apiserver/api/resource/device-expressions.ts';
import { type Origin, STORED } from '../../../apiserver/cel/environment.ts';
import { Budget, compileExpression } from '../../../apiserver/cel/program.ts';
import { typeOfKind } from '../../../apiserver/cel/schema-types.ts';
import { valueFrom } from '../../../apiserver/cel/values.ts';
import { featuresOf, isAvailable } from '../../../apiserver/scheme/features.ts';
import type { Release } from '../../../apiserver/scheme/releases.ts';

const text = { type: 'string', maxLength: 100 } as const;
const type = typeOfKind(
  {
    type: 'object',
    properties: {
      text,
      unset: { ...text, nullable: true },
      mistyped: text,
      raw: { preserveUnknownFields: true },
      period: { type: 'string', format: 'duration' },
      holes: { type: 'array', items: { ...text, nullable: true } },
      set: { type: 'array', items: text, listType: 'set' },
      open: { type: 'array', items: { type: 'object', preserveUnknownFields: true } },
    },
  },
  'Thing',
);
const self = valueFrom(
  {
    text: 'a'.repeat(50),
    unset: null,
    mistyped: 1,
    raw: 1,
    period: '2 days',
    holes: [null],
    set: ['a', 'a'],
    open: [{ a: 1 }, { a: 2 }],
  },
  type,
);
const compile = (source: string, origin: Origin = {}) =>
  compileExpression(source, { ...origin, variables: { self: type } });
const newIn = (release: Release): Origin => ({ serves: (wanted) => isAvailable(featuresOf(release), wanted) });

for (const source of [
  '!has(self.unset)',
  "dyn('').all(x, false)",
  '[].filter(x, x >= 1u) + [1] == [1]',
  'has(dyn(self).raw)',
  "string(duration('100ns')) == '0.0000001s'",
  "self.period == duration('48h')",
  'self.open[0] != self.open[1]',
  "self.set != ['a', 'b']",
  "['a'].includes('a') && 1.includes(1)",
  "cidr('10.0.0.0/8').isMask() && !cidr('10.0.0.1/8').isMask()",
  "type(ip('::1')) == net.IP",
  "{'a-b': 1}.`a-b` == 1",
  "!has({'a': optional.of({'b': 1})}.a.b)",
  "'ab'.findAll('[ab]*') == ['ab']",
  "!quantity('1000m').isInteger() && quantity('1.5k').isInteger()",
  "url('//a/b').getHost() == 'a' && isURL('*') && !isURL('http://a#b')",
  "string(timestamp('2024-01-01T1:00:00,5+05:30')) == '2024-01-01T01:00:00.5+05:30'",
  "timestamp(0).getHours('2:00') == 2 && timestamp(0).getHours('') == 0",
  "double('1_000') == 1000.0",
  "format.byte().validate('').hasValue()",
  "'abc'.indexOf('', 10) == 3 && 'abc'.lastIndexOf('', 10) == 3",
])
  test(`${source} holds`, () => assert.equal(compile(source).run({ self }), true));

for (const [source, error] of [
  ['self.holes[0].lowerAscii()', 'no such overload: lowerAscii(null_type)'],
  ['self.mistyped.size()', 'invalid data, expected string, got int64'],
  ['[dyn(1), dyn(0.5)].sort()', 'list elements must have the same type'],
  ['[18446744073709551615u, 1u].sum()', 'unsigned integer overflow'],
  ["semver('1.2.3-01')", 'Numeric PreRelease version must not contain leading zeroes "01"'],
  ["quantity('1K')", "unable to parse quantity's suffix"],
  ["url('/?a#%')", 'invalid URL escape'],
  ["uint('-1')", "type conversion error from 'string' to 'uint'"],
  ["timestamp('2024-01-01T24:00:00Z')", 'invalid timestamp argument'],
  ['[].max().size()', "found no matching overload for 'size' applied to 'int.()'"],
  ['lists.range(-1)', 'lists.range: size must be non-negative, got -1'],
  ['1 < self.period', "applied to '(int, duration)'"],
] as const)
  test(`${source} fails`, () =>
    assert.throws(
      () => compile(source).run({ self }),
      ({ message }: Error) => message.includes(error),
    ));

for (const [source, cost] of [
  ["self.text.startsWith('a')", 3],
  ['dyn(self.text) + dyn(self.text)', 7],
  ['1 / 0 == 1 || true', 2],
  ['self.?text.optMap(x, 1)', 4],
] as const)
  test(`${source} costs ${cost}`, () => {
    const budget = new Budget(cost);
    compile(source).run({ self }, budget);
    assert.equal(budget.left, 0);
  });

test("the estimate of matches(self.text, 'a') changes in 1.37", () => {
  const estimateIn = (release: '1.36' | '1.37') => compile("matches(self.text, 'a')", newIn(release)).estimate(type);
  assert.deepEqual([estimateIn('1.36'), estimateIn('1.37')], [3, 43]);
});

for (const [source, before, since] of [
  ['type(self.text) == type(1)', Infinity, 5],
  ["url(self.text).getHost().contains('a')", Infinity, 83],
  ["{'a': self.text}.a.contains('a')", 33, Infinity],
] as const)
  test(`the estimate of ${source} changes in 1.38`, () => {
    const estimates = (['1.37', '1.38'] as const).map((release) => compile(source, newIn(release)).estimate(type));
    assert.deepEqual(
      estimates.map((cost) => (cost > 1e15 ? Infinity : cost)),
      [before, since],
    );
  });

for (const [source, release] of [
  ['[1].sort()', '1.34'],
  ['[1].sortBy(x, x)', '1.34'],
  ["{'a': 1}.`a`", '1.36'],
  ['[1].includes(1)', '1.37'],
  ["cidr('::/0').isMask()", '1.38'],
  ["dyn([['a']]).flatten().max() == 'a'", '1.38'],
] as const)
  test(`${source} runs in ${release} only if it is stored`, () => {
    assert.throws(() => compile(source, newIn(release)), { name: 'ExpressionError' });
    assert.ok(compile(source, { ...newIn(release), ...STORED }).run({}));
  });

test('a field of a patch may be optional', () => {
  const source = "JSONPatch{op: 'remove', ?path: optional.of('/a')}.path";
  assert.equal(compileExpression(source, expressionTypes({ params: false, patches: true })).run({}), '/a');
});

test('only a device selector may bind a variable, which is computed at its first use', () => {
  for (const source of [
    'cel.bind(x, 1 / 0, true)',
    'cel.bind(x, [[5]].map(a, a.map(b, b)), [1, 2].all(y, x == [[5]] && y < 3))',
  ]) {
    assert.equal(compileDeviceExpression(source).run({}), true);
    assert.throws(() => compile(source), /undeclared reference to 'cel'/);
  }
});

test('a device selector has a limit on its estimated cost', () => {
  const loops = (count: number): string => `${'device.attributes.all(a, '.repeat(count)}true${')'.repeat(count)}`;
  assert.deepEqual(validateDeviceExpression(loops(3), 'cel'), []);
  assert.equal(validateDeviceExpression(loops(4), 'cel')[0]?.message, 'Forbidden: too complex, exceeds cost limit');
});
