import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ExpressionError } from '../../../apiserver/cel/errors.ts';
import { Budget, compileExpression } from '../../../apiserver/cel/program.ts';
import { typeOfSchema } from '../../../apiserver/cel/schema-types.ts';
import { DYN } from '../../../apiserver/cel/types.ts';
import { jsonOf, valueFrom } from '../../../apiserver/cel/values.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';

const TYPE =
  typeOfSchema({
    type: 'object',
    properties: {
      replicas: { type: 'integer' },
      name: { type: 'string', maxLength: 20 },
      tags: { type: 'array', items: { type: 'string' } },
      limits: { type: 'object', additionalProperties: { type: 'integer' } },
      port: { intOrString: true },
      when: { type: 'string', format: 'date-time' },
      lasts: { type: 'string', format: 'duration' },
      'a-b': { type: 'string' },
    },
  }) ?? DYN;
const DATA: Json = {
  replicas: 3,
  name: 'web-1',
  tags: ['a', 'b', 'b'],
  limits: { cpu: 4, memory: 8 },
  port: '80%',
  when: '2024-02-29T12:34:56Z',
  lasts: '1h30m',
  'a-b': 'x',
};

function run(source: string): Json {
  const self = valueFrom(DATA, TYPE);
  return jsonOf(compileExpression(source, { variables: { self: TYPE } }).run({ self }));
}

const RESULTS: readonly (readonly [source: string, result: Json])[] = [
  ['self.replicas + 1', 4],
  ["self.name.startsWith('web') && self.tags.size() == 3", true],
  ['self.tags.all(t, t.size() == 1)', true],
  ["self.tags.exists_one(t, t == 'a')", true],
  ["self.tags.map(t, t + '!').join(',')", 'a!,b!,b!'],
  ["self.tags.filter(t, t != 'a')", ['b', 'b']],
  ['has(self.name) && !has(self.limits.x)', true],
  ['self.limits.all(k, self.limits[k] > 3)', true],
  ["type(self.port) == string ? self.port.endsWith('%') : self.port > 1", true],
  ['self.when.getFullYear() == 2024', true],
  ["self.when + self.lasts > timestamp('2024-02-29T14:00:00Z')", true],
  ['self.a__dash__b', 'x'],
  ['1/0 == 1 || true', true],
  ['dyn(1) == 1.0', true],
  ["quantity('1Gi').isGreaterThan(quantity('1M'))", true],
  ["ip('::1').isLoopback() && ip.isCanonical('::1')", true],
  ["cidr('10.0.0.0/8').containsIP('10.1.2.3')", true],
  ["cidr('10.0.0.0/8').containsCIDR('11.0.0.0/9')", false],
  ["url('https://a.b:80/x?y=1').getHostname()", 'a.b'],
  ["url('https://a.b:80/x?y=1').getQuery()", { y: ['1'] }],
  ["format.dns1123Label().validate('good').hasValue()", false],
  ["semver('1.2.3').isLessThan(semver('1.10.0')) && isSemver('v1.2', true)", true],
  ["'%s is %d and %.2f'.format(['a', 3, 1.5])", 'a is 3 and 1.50'],
  ['[1, 2, 3].sum() == 6 && [3, 1].min() == 1 && [1, 2].isSorted()', true],
  ['sets.contains([1, 2, 3], [2]) && !sets.equivalent([1], [2])', true],
  ["self.?missing.orValue('none')", 'none'],
  ["optional.none().or(optional.of('a')).value()", 'a'],
  ["{'a': 1}.transformMap(k, v, v + 1)", { a: 2 }],
  ["'abcb'.findAll('b.?')", ['bc', 'b']],
  ["'a,b,c'.split(',', 2)", ['a', 'b,c']],
  ["'tacocat'.substring(1, 4).upperAscii()", 'ACO'],
  ['[3, 1, 2].sortBy(x, -x)', [3, 2, 1]],
  ['"a\\u00e9b".size()', 3],
];

for (const [source, result] of RESULTS)
  test(source, () => {
    if (source.includes('missing')) {
      // Unknown fields are rejected if the type is known; in untyped data they are optional.
      const value = compileExpression(source, { variables: { self: DYN } }).run({ self: valueFrom(DATA, DYN) });
      assert.deepEqual(jsonOf(value), result);
    } else assert.deepEqual(run(source), result);
  });

const FAILURES: readonly (readonly [source: string, message: string])[] = [
  ['self.limits.nope == 1', 'no such key: nope'],
  ['self.tags[5]', 'index out of bounds: 5'],
  ['9223372036854775807 + 1', 'integer overflow'],
  ['1 % 0', 'modulus by zero'],
  ["int('x')", "type conversion error from 'string' to 'int'"],
];
for (const [source, message] of FAILURES) test(`${source} fails`, () => assert.throws(() => run(source), { message }));

/** Messages recorded from kube-apiserver, except for the last ones. */
const PROBLEMS: readonly (readonly [source: string, text: string])[] = [
  ['self.', "ERROR: <input>:1:6: Syntax error: no viable alternative at input '.'\n | self.\n | .....^"],
  ['nothing.here', "ERROR: <input>:1:1: undeclared reference to 'nothing' (in container '')\n | nothing.here\n | ^"],
  ['self.nope', "ERROR: <input>:1:5: undefined field 'nope'\n | self.nope\n | ....^"],
  [
    "1 + 'a'",
    "ERROR: <input>:1:3: found no matching overload for '_+_' applied to '(int, string)'\n | 1 + 'a'\n | ..^",
  ],
  ["'a'.matches('(')", "ERROR: <input>:1:13: invalid matches argument\n | 'a'.matches('(')\n | ............^"],
];
for (const [source, message] of PROBLEMS)
  test(`${source} is rejected`, () => {
    assert.throws(
      () => run(source),
      (error) => error instanceof ExpressionError && error.message === message,
    );
  });

test('hostile expressions fail quickly', () => {
  const deep = [
    `${'('.repeat(5_000)}1${')'.repeat(5_000)}`,
    `1${' + 1'.repeat(20_000)}`,
    `self${'.a'.repeat(20_000)}`,
    '['.repeat(5_000),
    `'${'a'.repeat(200_000)}'`,
    '!'.repeat(50_000),
  ];
  for (const source of deep)
    assert.throws(() => compileExpression(source, { variables: { self: DYN } }), ExpressionError, source.slice(0, 20));
  const costly = [
    'lists.range(1000).all(a, lists.range(1000).all(b, lists.range(1000).all(c, a + b + c >= 0)))',
    "lists.range(900).map(x, 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa').join('').matches('(a*)*(a*)*(a*)*b') || lists.range(1000).all(a, lists.range(1000).all(b, true))",
  ];
  for (const source of costly)
    assert.throws(() => compileExpression(source, { variables: {} }).run({}), { name: 'CostExceeded' });
});

test('the cost of an expression is charged to the budget, and estimated from the declared sizes', () => {
  const program = compileExpression("self.name.contains('x') && self.replicas > 1", { variables: { self: TYPE } });
  const budget = new Budget(100);
  program.run({ self: valueFrom(DATA, TYPE) }, budget);
  assert.ok(budget.left < 100 && budget.left > 90);
  assert.ok(program.estimate(TYPE) < 20);
  const unbounded = compileExpression('self.tags.all(t, self.tags.all(u, t != u))', { variables: { self: TYPE } });
  assert.ok(unbounded.estimate(TYPE) > 10_000_000);
});
