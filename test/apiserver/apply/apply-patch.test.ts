import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { applyPatch } from '../../../apiserver/apply/apply-patch.ts';
import { intersection, isEmpty } from '../../../apiserver/apply/field-set.ts';
import { fieldsOf } from '../../../apiserver/apply/fields-of.ts';
import { type ManagedKind, namedFields } from '../../../apiserver/apply/managed-kind.ts';
import { storedManagers } from '../../../apiserver/apply/managers.ts';
import { trackUpdate } from '../../../apiserver/apply/track-update.ts';
import { type JsonObject, type KubeObject, textAt } from '../../../apiserver/scheme/json.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';

const text: Schema = { type: 'string' };
const schema: Schema = {
  type: 'object',
  properties: {
    apiVersion: text,
    kind: text,
    metadata: { type: 'object', properties: { name: text, labels: { type: 'object', additionalProperties: text } } },
    size: { type: 'integer' },
    tags: { type: 'array', items: text, listType: 'set' },
    parts: {
      type: 'array',
      listType: 'map',
      listMapKeys: ['name'],
      items: { type: 'object', properties: { name: text, image: text, args: { type: 'array', items: text } } },
    },
    whole: { type: 'object', mapType: 'atomic', additionalProperties: text },
  },
};
const kind: ManagedKind = {
  group: 'test.io',
  kind: 'Thing',
  apiVersion: 'test.io/v1',
  schema,
  subresource: '',
  reset: namedFields(),
  schemaChanges: true,
  empty: () => ({ apiVersion: 'test.io/v1', kind: 'Thing' }),
  inVersion: (object, apiVersion) => (apiVersion === 'test.io/v1' ? { object, schema } : undefined),
};

const word = fc.constantFrom('a', 'b', 'c');
const content = fc.record(
  {
    metadata: fc.record({ name: fc.constant('x'), labels: fc.dictionary(word, word) }, { requiredKeys: ['name'] }),
    size: fc.nat(3),
    tags: fc.uniqueArray(word),
    parts: fc.uniqueArray(fc.record({ name: word, image: word, args: fc.array(word) }, { requiredKeys: ['name'] }), {
      selector: ({ name }) => name,
    }),
    whole: fc.dictionary(word, word),
  },
  { requiredKeys: ['metadata'] },
);
const thing = (of: object): KubeObject => ({
  apiVersion: 'test.io/v1',
  kind: 'Thing',
  ...(JSON.parse(JSON.stringify(of)) as JsonObject),
});
const by = (manager: string, force = true, time = '2026-01-01T00:00:00Z') => ({ manager, force, time });
const fieldsBy = (object: KubeObject, manager: string) =>
  storedManagers(object).find((other) => other.manager === manager)?.fields ?? {};

describe('server-side apply', () => {
  it('changes nothing when it is repeated', () => {
    fc.assert(
      fc.property(content, content, (other, second) => {
        // An object without managed fields would be treated as one from before the first apply.
        const first = thing({ ...other, metadata: { name: 'x', labels: { a: 'b' } } });
        const live = finish(
          applyPatch(kind, finish(applyPatch(kind, undefined, first, by('a'))), thing(second), by('b')),
        );
        const again = finish(applyPatch(kind, live, thing(second), by('b', false, '2027-01-01T00:00:00Z')));
        assert.deepEqual(again, live);
      }),
    );
  });

  it('removes fields that only the applier had set and now omits', () => {
    fc.assert(
      fc.property(content, content, (first, second) => {
        const live = finish(applyPatch(kind, undefined, thing(first), by('a')));
        const next = finish(applyPatch(kind, live, thing(second), by('a')));
        const { managedFields: _, ...metadata } = next.metadata ?? {};
        // Emptied maps and lists stay, empty.
        const left = fieldsOf(schema, bare({ ...next, metadata }) as KubeObject);
        assert.deepEqual(left, fieldsOf(schema, bare(thing(second)) as KubeObject));
      }),
    );
  });

  it('lets two appliers that agree share their fields, and keeps them when one leaves', () => {
    fc.assert(
      fc.property(content, (wanted) => {
        const first = finish(applyPatch(kind, undefined, thing(wanted), by('a')));
        const both = finish(applyPatch(kind, first, thing(wanted), by('b', false)));
        assert.deepEqual(fieldsBy(both, 'a'), fieldsBy(both, 'b'));
        const one = finish(applyPatch(kind, both, thing({ metadata: { name: 'x' } }), by('a')));
        const strip = ({ metadata, ...rest }: KubeObject) => ({ ...rest, labels: metadata?.['labels'] });
        assert.deepEqual(strip(one), strip(both));
      }),
    );
  });

  it('never leaves a field to two managers that disagree', () => {
    fc.assert(
      fc.property(content, content, (first, second) => {
        const live = finish(applyPatch(kind, undefined, thing(first), by('a')));
        const next = finish(applyPatch(kind, live, thing(second), by('b')));
        const shared = intersection(fieldsBy(next, 'a'), fieldsBy(next, 'b'));
        if (isEmpty(shared)) return;
        // The first applier can apply the same values again without taking fields from the second.
        if (first.size !== undefined && first.size === second.size) assert.ok('f:size' in shared);
        if (first.size !== undefined && second.size !== undefined && first.size !== second.size)
          assert.ok(!('f:size' in shared));
      }),
    );
  });

  it('rejects changes to the fields of other managers, and names them', () => {
    const live = thing({ metadata: { name: 'x' }, size: 1, parts: [{ name: 'a', image: 'one' }] });
    finish(trackUpdate(kind, undefined, live, by('editor')));
    const patch = thing({ metadata: { name: 'x' }, size: 2, parts: [{ name: 'a', image: 'two' }] });
    assert.throws(() => finish(applyPatch(kind, live, patch, by('b', false))), {
      code: 409,
      message:
        'Apply failed with 2 conflicts: conflicts with "editor" using test.io/v1:\n- .size\n- .parts[name="a"].image',
    });
    assert.equal(finish(applyPatch(kind, live, patch, by('b')))['size'], 2);
  });

  it('assigns unmanaged fields to a separate manager', () => {
    const patch = thing({ metadata: { name: 'x' }, tags: ['a'] });
    const next = finish(applyPatch(kind, thing({ metadata: { name: 'x' }, size: 1 }), patch, by('b')));
    assert.deepEqual(
      storedManagers(next).map(({ manager, fields }) => [manager, fields]),
      [
        ['b', { 'f:tags': { 'v:"a"': {} } }],
        ['before-first-apply', { 'f:size': {} }],
      ],
    );
  });

  it('lets kubectl take over fields set by client-side apply', () => {
    const applied = thing({ metadata: { name: 'x' }, size: 1 });
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(applied) };
    const annotated: Schema = {
      ...schema,
      properties: {
        ...schema.properties,
        metadata: {
          type: 'object',
          properties: { name: text, annotations: { type: 'object', additionalProperties: text } },
        },
      },
    };
    const of: ManagedKind = { ...kind, schema: annotated, inVersion: (object) => ({ object, schema: annotated }) };
    const live = thing({ metadata: { name: 'x', annotations }, size: 1 });
    finish(trackUpdate(of, undefined, live, by('kubectl-client-side-apply')));
    const patch = thing({ metadata: { name: 'x' }, size: 2 });
    assert.throws(
      () => finish(applyPatch(of, live, patch, by('other', false))),
      /conflict with "kubectl-client-side-apply"/,
    );
    const next = finish(applyPatch(of, live, patch, by('kubectl', false)));
    const kept = textAt(next, 'metadata', 'annotations', Object.keys(annotations)[0] ?? '');
    assert.deepEqual(JSON.parse(kept), patch);
  });

  it('keeps ten update managers, and merges the oldest', () => {
    let live = thing({ metadata: { name: 'x', labels: { n: '0' } } });
    finish(trackUpdate(kind, undefined, live, by('m0', true, '2026-01-01T00:00:00Z')));
    for (let i = 1; i <= 14; i++) {
      const labels = { ...live.metadata?.labels, [`l${i}`]: 'x' };
      const next: KubeObject = { ...live, metadata: { ...live.metadata, labels } };
      finish(trackUpdate(kind, live, next, by(`m${i}`, true, `2026-01-01T00:00:${String(i).padStart(2, '0')}Z`)));
      live = next;
    }
    const managers = storedManagers(live).map(({ manager }) => manager);
    assert.equal(managers.length, 10);
    assert.equal(managers[0], 'ancient-changes');
  });
});

/** Without empty maps and lists. */
function bare(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(bare);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([name, inner]) => [name, bare(inner)] as const);
  return Object.fromEntries(
    entries.filter(([, inner]) => typeof inner !== 'object' || (inner !== null && Object.keys(inner).length > 0)),
  );
}

it('an apply leaves the duplicates that it does not name in their places', () => {
  const parts = [{ name: 'a', image: '1' }, { name: 'b' }, { name: 'a', image: '2' }];
  const applier = { manager: 'a', time: '2026-01-01T00:00:00Z', force: false };
  const patch = { ...kind.empty(), parts: [{ name: 'b' }] };
  assert.deepEqual(finish(applyPatch(kind, { ...kind.empty(), parts }, patch, applier))['parts'], parts);
});

it('of two entries of one manager, the last counts', () => {
  const entry = { manager: 'a', operation: 'Update', apiVersion: 'test.io/v1' };
  const managedFields = [
    { ...entry, fieldsV1: { 'f:size': {} } },
    { ...entry, time: '2026-01-01T00:00:00Z', fieldsV1: { 'f:tags': {} } },
  ];
  assert.deepEqual(
    storedManagers({ metadata: { managedFields } }).map(({ fields }) => fields),
    [{ 'f:tags': {} }],
  );
});

it('a manager in a removed version fails applies to a custom resource until any other write', () => {
  const applier = { manager: 'a', time: '2026-01-01T00:00:00Z', force: true };
  const entry = {
    manager: 'b',
    operation: 'Apply',
    apiVersion: 'test.io/v0',
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:size': {} },
  };
  const live: KubeObject = { ...kind.empty(), metadata: { managedFields: [entry] }, size: 1 };
  const applied = (to: KubeObject, of = kind) =>
    finish(applyPatch(of, to, { ...kind.empty(), size: 2 }, applier))['size'];
  assert.throws(() => applied(live), /invalid group\/version: test.io\/v0/);
  assert.equal(applied(live, { ...kind, schemaChanges: false }), 2);
  for (const before of [live, undefined]) {
    const written = structuredClone(live);
    finish(trackUpdate(kind, before, written, applier));
    assert.equal(applied(written), 2);
  }
});
