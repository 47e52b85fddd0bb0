import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { CustomResourceDefinition } from '../../../apiserver/api/apiextensions/crd-schema.ts';
import { conditionOf } from '../../../apiserver/crd/conditions.ts';
import { reportConformance } from '../../../apiserver/crd/conformance.ts';
import { definitionsOf } from '../../../apiserver/crd/definitions-of.ts';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { validateCrd } from '../../../apiserver/crd/validation.ts';
import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { prune } from '../../../apiserver/scheme/prune.ts';
import { finish } from '../../../apiserver/scheme/steps.ts';
import { createCa } from '../../../pki/certificate.ts';
import { object, SCHEMA, spec, widgetCrd } from './crds.ts';

const text = { type: 'string' };
const PRESERVING = { preserveUnknownFields: true };
const NO_SCHEMA = { versions: [{ name: 'v1', served: true, storage: true }] };
const set = (items: JsonObject): JsonObject => ({ type: 'array', 'x-kubernetes-list-type': 'set', items });
const webhook = (caBundle: string, version = 'v1'): JsonObject => ({
  conversion: {
    strategy: 'Webhook',
    webhook: { conversionReviewVersions: [version], clientConfig: { url: 'https://a.example/b', caBundle } },
  },
});

describe('a stored CRD that would be rejected today can be updated', () => {
  const costly = {
    type: 'array',
    maxItems: 2000,
    items: { type: 'integer' },
    'x-kubernetes-validations': [{ rule: 'self.all(a, self.all(b, a == b))' }],
  };
  const names = [...'abcdefghi'];
  const nine = { selectableFields: names.map((name) => ({ jsonPath: `.${name}` })) };
  const rows: Readonly<Record<string, CustomResourceDefinition>> = {
    'no schema': widgetCrd(undefined, { ...PRESERVING, ...NO_SCHEMA }),
    'a schema that is not structural': widgetCrd({ properties: { spec: {} } }, PRESERVING),
    'an unknown type': widgetCrd(spec({ type: 'int' })),
    'a default with unknown fields': widgetCrd(spec(object({ a: text }, { default: { b: 1 } }))),
    'a set of granular objects': widgetCrd(spec(set({ type: 'object' }))),
    'a set of nullable items': widgetCrd(spec(set({ ...text, nullable: true }))),
    'a costly rule': widgetCrd(spec(costly)),
    'rules above the total cost': widgetCrd(spec({ ...costly, maxItems: 20_000 })),
    'a default that fails a rule': widgetCrd(spec({ ...costly, maxItems: 2, default: [1, 2] })),
    'nine selectable fields': widgetCrd(object(Object.fromEntries(names.map((name) => [name, text]))), {}, nine),
    'an unknown review version': widgetCrd(undefined, webhook('', 'v9')),
  };
  for (const [title, crd] of Object.entries(rows))
    it(title, () => {
      assert.notDeepEqual(finish(validateCrd(crd)), []);
      assert.deepEqual(finish(validateCrd(crd, crd)), []);
    });

  it('but pruning, defaults and extensions need a structural schema', () => {
    const fields = (next: CustomResourceDefinition, old: CustomResourceDefinition) =>
      finish(validateCrd(next, old)).map(({ field }) => field);
    const old = widgetCrd({ properties: { spec: text } }, PRESERVING);
    assert.deepEqual(fields(widgetCrd({ properties: { spec: text } }), old), [`${SCHEMA}.type`]);
    assert.deepEqual(fields(widgetCrd({ properties: { spec: set(text) } }, PRESERVING), old), [`${SCHEMA}.type`]);
    assert.deepEqual(fields(widgetCrd(undefined, NO_SCHEMA), widgetCrd(undefined, { ...PRESERVING, ...NO_SCHEMA })), [
      'spec.versions[0].schema.openAPIV3Schema',
    ]);
  });
});

describe('a CRD with spec.preserveUnknownFields', () => {
  it('prunes nothing, with or without a schema', () => {
    for (const crd of [
      widgetCrd(spec(object({ a: text })), PRESERVING),
      widgetCrd({}, { ...PRESERVING, ...NO_SCHEMA }),
    ]) {
      settleNames(crd, [], 'now');
      const widget = { spec: { a: 'x', b: { c: 1 } }, other: 1 };
      assert.deepEqual(prune(widget, definitionsOf(crd)[0]?.schema ?? {}), []);
      assert.deepEqual(widget, { spec: { a: 'x', b: { c: 1 } }, other: 1 });
    }
  });

  it('has the condition NonStructuralSchema until it is migrated', () => {
    const crd = widgetCrd({ properties: { spec: text } }, PRESERVING);
    assert.equal(reportConformance(crd, 'now'), true);
    assert.equal(
      conditionOf(crd, 'NonStructuralSchema')?.message,
      '[spec.preserveUnknownFields: Invalid value: true: must be false, spec.versions[0].schema.openAPIV3Schema.type: Required value: must not be empty at the root]',
    );
    assert.equal(reportConformance(crd, 'later'), false);
    crd.spec = widgetCrd().spec;
    assert.equal(reportConformance(crd, 'later'), true);
    assert.deepEqual(crd.status.conditions, []);
  });
});

it('a CRD of a protected group reports its approval, and may stay without one', () => {
  const rows = [
    ['https://example.com/1', 'True', 'ApprovedAnnotation'],
    ['unapproved, test', 'False', 'UnapprovedAnnotation'],
    ['yes', 'False', 'InvalidAnnotation'],
    ['', 'False', 'MissingAnnotation'],
  ] as const;
  for (const [approval, status, reason] of rows) {
    const crd = widgetCrd(undefined, { group: 'acme.k8s.io' });
    crd.metadata.annotations = { 'api-approved.kubernetes.io': approval };
    reportConformance(crd, 'now');
    const condition = conditionOf(crd, 'KubernetesAPIApprovalPolicyConformant');
    assert.deepEqual([condition?.status, condition?.reason], [status, reason]);
    assert.deepEqual(finish(validateCrd(crd, crd)), []);
  }
});

it('a CRD with a placeholder caBundle is served, but established only when that has been replaced', () => {
  const crd = widgetCrd(undefined, webhook('Cg=='));
  settleNames(crd, [], 'now');
  assert.equal(conditionOf(crd, 'Established')?.reason, 'InvalidCABundle');
  assert.equal(definitionsOf(crd).length, 1);
  crd.spec = widgetCrd(undefined, webhook(btoa(createCa('test', 0).certificatePem))).spec;
  settleNames(crd, [], 'now');
  assert.equal(conditionOf(crd, 'Established')?.status, 'True');
});
