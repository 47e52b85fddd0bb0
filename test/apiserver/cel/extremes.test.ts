import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CostExceeded, EvaluationError } from '../../../apiserver/cel/errors.ts';
import { fits, readOverload } from '../../../apiserver/cel/functions.ts';
import { AMOUNTS } from '../../../apiserver/cel/library/amounts.ts';
import { LISTS, OPTIONALS } from '../../../apiserver/cel/library/lists.ts';
import { NETWORKS } from '../../../apiserver/cel/library/networks.ts';
import { STANDARD } from '../../../apiserver/cel/library/standard.ts';
import { TEXTS } from '../../../apiserver/cel/library/texts.ts';
import { URLS } from '../../../apiserver/cel/library/urls.ts';
import { VERSIONS } from '../../../apiserver/cel/library/versions.ts';
import { compileExpression } from '../../../apiserver/cel/program.ts';
import { typeOfSchema } from '../../../apiserver/cel/schema-types.ts';
import { type Value, valueFrom } from '../../../apiserver/cel/values.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';

const evaluate = (source: string): Value => compileExpression(source, { variables: {} }).run({});

const EXTREMES = [
  ...['0', '-1', '9223372036854775807', '-9223372036854775808', '0u', '18446744073709551615u', 'true', 'null'],
  ...['-0.5', '1e308', "double('inf')", "double('-inf')", "double('nan')", "b'\\xff'", 'optional.none()', 'int'],
  ...["''", "'\u{1f600}'", "'constructor'", "'+99:99'", "'Asia/Tokyo'", "'%.999e'", "'%s'", '{}', '{1: []}'],
  ...[
    '[]',
    '[1e308]',
    '[[]]',
    '[dyn(1), dyn(1.5)]',
    "[dyn(1u), dyn('a')]",
    "[dyn('a'), dyn(null)]",
    '[dyn(1.5), dyn({})]',
  ],
  ...["timestamp('0001-01-01T00:00:00Z')", "timestamp('9999-12-31T23:59:59Z')", "duration('-2562047h')"],
  ...["quantity('9e99')", "ip('::')", "cidr('0.0.0.0/0')", "url('/')", "semver('0.0.0-0')"],
].map((source) => ({ source, value: evaluate(source) }));

test('every function returns a value or a CEL error for extreme arguments', () => {
  const failures: string[] = [];
  for (const written of [AMOUNTS, LISTS, OPTIONALS, NETWORKS, STANDARD, TEXTS, URLS, VERSIONS].flat()) {
    const { params, run } = readOverload(written);
    let calls: (typeof EXTREMES)[] = [[]];
    for (const param of params)
      calls = calls.flatMap((args) => EXTREMES.filter(({ value }) => fits(param, value)).map((arg) => [...args, arg]));
    for (const args of calls) {
      try {
        assert.notEqual(run(...args.map(({ value }) => value)), undefined);
      } catch (error) {
        if (!(error instanceof EvaluationError))
          failures.push(`${written.form} of ${args.map(({ source }) => source)}: ${error}`);
      }
    }
  }
  assert.deepEqual(failures, []);
});

test('time zones apply in the first and the last year', () => {
  assert.equal(
    evaluate("string(timestamp('9999-12-31T23:00:00+10:00') + duration('1h'))"),
    '10000-01-01T00:00:00+10:00',
  );
  assert.equal(evaluate("timestamp('9999-12-31T23:59:59Z').getFullYear('Asia/Tokyo')"), 10_000n);
  assert.equal(evaluate("timestamp('9999-12-31T23:59:59Z').getHours('America/New_York')"), 18n);
  assert.equal(evaluate("timestamp('0001-02-01T00:00:00Z').getDayOfYear('Asia/Tokyo')"), 31n);
});

test('an expression beyond a limit fails with a CEL error', () => {
  const long = `'${'a'.repeat(30_000)}'`;
  assert.equal(evaluate(`0${'+1'.repeat(1_000)}`), 1_000n);
  assert.throws(() => evaluate(`(0${'+1'.repeat(900)})${'+1'.repeat(900)}`), /recursion limit exceeded/);
  assert.throws(() => evaluate(`[1]${'.map(x, {x: x})'.repeat(40)}`), /type size limit exceeded/);
  assert.throws(() => evaluate(`[${'a,'.repeat(130)}]`), /\n30 more errors were truncated$/);
  assert.throws(() => evaluate(`${long}.replace('a', ${long})`), CostExceeded);
  assert.throws(() => evaluate(`${long}.split('').join(${long})`), CostExceeded);
});

test('values that double at a constant cost exceed the limit when they are read', () => {
  const doubled = (step: string): string => `[dyn(['${'a'.repeat(1_000)}'])]${`.map(x, dyn(${step}))`.repeat(40)}`;
  const nested = doubled('[x, x]');
  for (const source of [doubled('x + x'), `${nested} == ${nested}`, `${nested}.flatten(99)`, `'%s'.format(${nested})`])
    assert.throws(() => evaluate(source), CostExceeded);
});

function evaluateOn(source: string, data: Json, schema: Schema): Value {
  const type = typeOfSchema(schema);
  assert.ok(type);
  const program = compileExpression(source, { variables: { self: type, oldSelf: type } });
  return program.run({ self: valueFrom(data, type), oldSelf: valueFrom(data, type) });
}

test('long names and items count as work in a comparison', () => {
  const long = 'a'.repeat(1_000_000);
  const list = { type: 'array', items: { type: 'string' } } as const;
  const rows: readonly (readonly [Json, Schema, repeats: number])[] = [
    [{ [long]: 1 }, { type: 'object', preserveUnknownFields: true }, 100],
    [[long], { ...list, listType: 'set' }, 100],
    [[long], list, 10_000],
  ];
  for (const [data, schema, repeats] of rows) {
    assert.equal(evaluateOn('self == oldSelf', data, schema), true);
    assert.throws(() => evaluateOn(`lists.range(${repeats}).all(i, self == oldSelf)`, data, schema), CostExceeded);
  }
});

test('transformMapEntry copies a large map, and counts that as work', () => {
  const data = Object.fromEntries(Array.from({ length: 150_000 }, (_, i) => [i, 1]));
  const schema = { type: 'object', additionalProperties: { type: 'integer' } } as const;
  assert.equal(evaluateOn('[1].transformMapEntry(i, x, self).size()', data, schema), 150_000n);
  assert.throws(() => evaluateOn('lists.range(5).transformMapEntry(i, x, self)', data, schema), CostExceeded);
});
