import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { admissionChain } from '../../../apiserver/admission/chain.ts';
import type { AdmissionRequest } from '../../../apiserver/admission/plugin.ts';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import type { PolicyIndex } from '../../../apiserver/authz/policy-index.ts';
import { rbacAuthorizer } from '../../../apiserver/authz/rbac.ts';
import { uncovered } from '../../../apiserver/authz/rules.ts';
import { compileExpression } from '../../../apiserver/cel/program.ts';
import { DYN } from '../../../apiserver/cel/types.ts';
import { valueFrom } from '../../../apiserver/cel/values.ts';
import { definitionsOf } from '../../../apiserver/crd/definitions-of.ts';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { validateCrd } from '../../../apiserver/crd/validation.ts';
import { printRow, rowTemplate } from '../../../apiserver/handlers/table.ts';
import { OpenApi } from '../../../apiserver/openapi/open-api.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { validateChanged, validateNew } from '../../../apiserver/registry/validation.ts';
import { parseBody } from '../../../apiserver/scheme/decode.ts';
import type { Json, JsonObject, KubeObject } from '../../../apiserver/scheme/json.ts';
import { matches } from '../../../apiserver/scheme/patterns.ts';
import { finish, once, paced, type Steps } from '../../../apiserver/scheme/steps.ts';
import { limitWork, WorkExceeded } from '../../../apiserver/scheme/work.ts';
import { Pacer } from '../../../io/pacer.ts';
import { spec, widgetCrd } from '../crd/crds.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const times = <T>(length: number, item: (i: number) => T): T[] => Array.from({ length }, (_, i) => item(i));
const rules = (...all: string[]): JsonObject => ({ 'x-kubernetes-validations': all.map((rule) => ({ rule })) });
const listOf = (items: JsonObject): JsonObject => ({ type: 'array', items });
const widget = (value: Json): KubeObject => ({
  apiVersion: 'acme.example/v1',
  kind: 'Widget',
  metadata: { name: 'a', namespace: 'a', uid: 'u', resourceVersion: '1' },
  spec: value,
});

function widgets(schema: JsonObject): ResourceDefinition {
  const crd = widgetCrd(spec(schema));
  settleNames(crd, [], '2026-01-01T00:00:00Z');
  return definitionsOf(crd)[0] as ResourceDefinition;
}

/** A pacer whose slice is always over. */
class CountingPacer extends Pacer {
  pauses = 0;
  constructor() {
    super(new ManualClock(0));
  }
  override isDue(): boolean {
    return true;
  }
  override async pause(): Promise<void> {
    this.pauses++;
  }
}

describe('work that cannot pause is limited', () => {
  const WORK = /more than 4000000 units of work/;
  const COST = /actual cost limit exceeded/;
  const noise = times(20_000, (i) => 'ab'[Math.floor(i * i * Math.SQRT2) % 2]).join('');
  const pairs = (test: string): JsonObject => ({
    ...listOf({ type: 'string' }),
    ...rules(`self.all(a, self.all(b, ${test}))`),
  });
  const rows: [what: string, schema: JsonObject, value: Json, refusal: RegExp][] = [
    ['subschemas times items', listOf({ type: 'string', allOf: times(500, () => ({})) }), times(1000, String), WORK],
    ['subschemas times characters', { type: 'string', allOf: times(200, () => ({ format: 'date' })) }, noise, WORK],
    [
      'errors that are discarded',
      listOf({ type: 'object', not: { required: times(500, String) } }),
      times(200, () => ({})),
      WORK,
    ],
    ['a large program', { type: 'string', pattern: '(?:abcdefghij){999}'.repeat(50) }, 'a', WORK],
    ['a repeated group with flags', { type: 'string', pattern: `(${'a'.repeat(500)})(?i){999}` }, 'a', WORK],
    ['large classes', { type: 'string', pattern: '\\pL{999}'.repeat(50) }, 'a', WORK],
    ['ranges without regard to case', { type: 'string', pattern: `(?i)${'[A-\\x{1e942}]'.repeat(50)}` }, 'a', WORK],
    ['a pattern with many states', { type: 'string', pattern: 'a[ab]{900}c' }, `${noise}c`, WORK],
    ['patterns that an expression builds', pairs('!a.matches(b)'), ['\\pL{999}'.repeat(50)], COST],
    ['errors that an expression absorbs', pairs('int(b) > 0 || true'), times(250, () => 'a'), COST],
  ];
  for (const [what, schema, value, message] of rows)
    it(what, () => assert.throws(() => finish(validateNew(widgets(schema), widget(value))), { code: 422, message }));

  it('but an ordinary pattern matches a long text', () => {
    const pattern = '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$';
    finish(validateNew(widgets({ type: 'string', pattern, maxLength: 2e6 }), widget('abcd'.repeat(375_000))));
  });

  it('and a pattern whose match was interrupted matches correctly afterwards', () => {
    const pattern = 'b[ab]{900}c';
    assert.throws(() => limitWork(() => matches(pattern, `${noise}c`)), WorkExceeded);
    assert.deepEqual(
      ['b', 'a'].map((first) => matches(pattern, `${first}${'a'.repeat(900)}c`)),
      [true, false],
    );
  });

  it('and the finalizers of a stored object can still be removed', () => {
    const definition = widgets({ type: 'string', pattern: '\\pL{999}'.repeat(50) });
    const old = { ...widget('a'), metadata: { ...widget('a').metadata, finalizers: ['a.io/a'] } };
    finish(validateChanged(definition, widget('a'), old, undefined));
    assert.throws(() => finish(validateChanged(definition, widget('b'), old, undefined)), { message: WORK });
  });
});

describe('other work pauses at least once for each of', () => {
  const many = (size: number): JsonObject => ({ type: 'integer', ...rules(...times(size, (i) => `self != ${i}`)) });
  const gets = (size: number) => times(size, (i) => ({ verbs: ['get'], nonResourceURLs: [`/${i}`] }));
  const openApi = (size: number): Steps<unknown> => {
    const catalog = new Catalog();
    catalog.replace(
      [],
      times(size, (i) => ({ ...widgets({ type: 'string' }), plural: `w${i}` })),
    );
    const request = { path: '/openapi/v2', query: new URLSearchParams(), accept: undefined, ifNoneMatch: undefined };
    return new OpenApi(catalog, { title: '', version: '' }, new ManualClock(0)).respond(request);
  };
  const rows: [what: string, steps: (size: number) => Steps<unknown>][] = [
    ['the rules of a CRD', (size) => validateCrd(widgetCrd(spec(many(size))))],
    ['the rules of an object', (size) => validateNew(widgets(many(size)), widget(-1))],
    ['the items that a rule checks', (size) => validateNew(widgets(listOf(many(1))), widget(times(size, () => 1)))],
    [
      'the defaults of a CRD',
      (size) =>
        validateCrd(
          widgetCrd(
            spec({
              type: 'object',
              properties: Object.fromEntries(times(size, (i) => [i, { type: 'string', default: '' }])),
            }),
          ),
        ),
    ],
    ['the permissions that a role grants', (size) => uncovered([], gets(size))],
    ['300 lines of YAML', (size) => parseBody(Buffer.from('- a\n'.repeat(300 * size)), 'yaml', '')],
    ['the kinds of an OpenAPI document', openApi],
  ];
  for (const [what, steps] of rows)
    it(what, async () => {
      const [few, more] = [new CountingPacer(), new CountingPacer()];
      await paced(steps(1), few);
      await paced(steps(11), more);
      assert.ok(more.pauses >= few.pauses + 10, `${few.pauses} and ${more.pauses} pauses`);
    });

  it('the admission plugins', async () => {
    const pacer = new CountingPacer();
    const request = {
      operation: 'CREATE',
      definition: configMaps,
      subresource: '',
      pacer,
    } as unknown as AdmissionRequest;
    await admissionChain(times(3, (i) => ({ name: `${i}`, validate: async () => undefined }))).validate(request);
    assert.equal(pacer.pauses, 3);
  });
});

test('the cells of a row end at the limit on work', () => {
  const columns = times(20, (i) => ({ name: `c${i}`, type: 'integer', jsonPath: '.spec[*]' }));
  const crd = widgetCrd(spec(listOf({ type: 'integer' })), {}, { additionalPrinterColumns: columns });
  settleNames(crd, [], '2026-01-01T00:00:00Z');
  const row = rowTemplate(definitionsOf(crd)[0] as ResourceDefinition, widget(times(50_000, () => 1)));
  assert.match(printRow(row, 0), /^\{"cells":\["a"(,1){13}(,null){7}\]/);
});

test('errors do not repeat a very long name or value', () => {
  const long = 'a'.repeat(1e6);
  const schema = { type: 'object', additionalProperties: { type: 'string', enum: ['b'] } };
  assert.throws(
    () => finish(validateNew(widgets(schema), widget({ [long]: long }))),
    ({ message }: Error) => message.length < 100_000 && message.includes('a...: Unsupported value: "a'),
  );
});

test('a review lists only as many rules as fit into one response', async () => {
  const held = times(1000, () => ({ verbs: ['get'], nonResourceURLs: ['/'] }));
  const index = {
    bindingsFor: () => times(100, () => ({ binding: {} })),
    rulesOf: () => held,
  } as unknown as PolicyIndex;
  const { rules, incomplete } = await rbacAuthorizer(index).rulesFor({ name: 'a', uid: '', groups: [], extra: {} }, '');
  assert.deepEqual([rules.length, incomplete], [20_000, true]);
});

test('an expression lists the keys of a large map once in each evaluation', () => {
  let listings = 0;
  const map = new Proxy(Object.fromEntries(times(100, (i) => [`k${i}`, 1])), {
    ownKeys: (target) => {
      listings++;
      return Reflect.ownKeys(target);
    },
  });
  const program = compileExpression('self.all(a, self.exists(b, self.size() == 100))', { variables: { self: DYN } });
  assert.equal(program.run({ self: valueFrom(map, DYN) }), true);
  map['more'] = 1;
  assert.equal(program.run({ self: valueFrom(map, DYN) }), false);
  assert.equal(listings, 2);
});

test('steps end when their request is aborted', async () => {
  const steps = uncovered([], [{ verbs: ['get'], nonResourceURLs: ['/'] }]);
  await assert.rejects(paced(steps, new CountingPacer(), AbortSignal.abort()), { code: 504 });
});

test('overlapping callers share one computation, which starts again after an error', async () => {
  let starts = 0;
  const result = once(function* () {
    const start = ++starts;
    yield;
    if (start === 1) throw new RangeError('first');
    yield;
    return start;
  });
  assert.throws(() => finish(result()), RangeError);
  assert.deepEqual(await Promise.all(times(3, () => paced(result(), new CountingPacer()))), [2, 2, 2]);
  assert.equal(starts, 2);
});
