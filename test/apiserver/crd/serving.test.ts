import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { conditionOf, setCondition } from '../../../apiserver/crd/conditions.ts';
import { definitionsOf } from '../../../apiserver/crd/definitions-of.ts';
import { settleNames } from '../../../apiserver/crd/names.ts';
import { crdStrategy } from '../../../apiserver/crd/strategy.ts';
import { applyDefaults } from '../../../apiserver/scheme/defaults.ts';
import { at, type KubeObject } from '../../../apiserver/scheme/json.ts';
import { prune } from '../../../apiserver/scheme/prune.ts';
import { valueErrors } from '../../../apiserver/scheme/validate.ts';
import { object, widgetCrd } from './crds.ts';

describe('the API that a CRD serves', () => {
  const crd = widgetCrd(
    object({
      spec: object(
        { size: { type: 'integer', minimum: 1 }, color: { type: 'string', default: 'blue' } },
        { required: ['size'] },
      ),
      status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    }),
    {},
    {
      subresources: { status: {} },
      deprecated: true,
      selectableFields: [{ jsonPath: '.spec.color' }],
      additionalPrinterColumns: [
        { name: 'Size', type: 'integer', jsonPath: '.spec.size' },
        { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status', priority: 1 },
      ],
    },
  );
  settleNames(crd, [], 'now');
  const [definition] = definitionsOf(crd);
  assert.ok(definition);
  const widget = (): KubeObject => ({
    apiVersion: 'acme.example/v1',
    kind: 'Widget',
    metadata: { name: 'w' },
    spec: { size: 3, extra: 1 },
    status: {
      conditions: [
        { type: 'X', status: 'no' },
        { type: 'Ready', status: 'True' },
      ],
    },
  });

  it('names, verbs and columns', () => {
    assert.deepEqual(
      [definition.kind, definition.listKind, definition.singular, definition.storagePath, definition.builtIn],
      ['Widget', 'WidgetList', 'widget', 'acme.example/widgets', false],
    );
    assert.equal(definition.deprecationWarning, 'acme.example/v1 Widget is deprecated');
    const more = ['v1beta1', 'v2', 'v3', 'v4'].map((name) => ({ ...crd.spec.versions?.[0], name, storage: false }));
    const versions = more.map((one) => ({ ...one, deprecated: one.name === 'v4', served: one.name !== 'v3' }));
    const [old] = definitionsOf({
      ...crd,
      spec: { ...crd.spec, versions: [...(crd.spec.versions ?? []), ...versions] },
    });
    assert.equal(old?.deprecationWarning, 'acme.example/v1 Widget is deprecated; use acme.example/v2 Widget');
    assert.deepEqual(
      definition.columns.map(({ name, priority }) => [name, priority]),
      [
        ['Name', 0],
        ['Size', 0],
        ['Ready', 1],
      ],
    );
    assert.deepEqual(
      definition.columns.map((column) => column.of(widget())),
      ['w', 3, 'True'],
    );
    assert.equal(definition.fieldSelectors['spec.color']?.({ spec: { color: 'red' } }), 'red');
    assert.deepEqual(
      definition.subresources.map(({ name }) => name),
      ['status'],
    );
  });
  it('prunes, defaults and validates', () => {
    const object_ = widget();
    assert.deepEqual(prune(object_, definition.schema), ['spec.extra']);
    applyDefaults(object_, definition.schema);
    assert.equal(at(object_, 'spec', 'color'), 'blue');
    assert.deepEqual(valueErrors(object_, definition.schema), []);
    assert.match(valueErrors({ ...object_, spec: {} }, definition.schema)[0]?.field ?? '', /spec.size/);
  });
  it('keeps status and spec apart', () => {
    const old = widget();
    const next: KubeObject = { ...widget(), spec: { size: 9 }, status: { ok: true } };
    definition.strategy.prepareForUpdate?.(next, old, 0);
    assert.deepEqual(next['status'], old['status']);
    const status: KubeObject = {
      ...widget(),
      metadata: { name: 'w', labels: { a: 'b' } },
      spec: { size: 9 },
      status: { ok: true },
    };
    const [part] = definition.subresources;
    assert.ok(part?.type === 'part');
    part.prepareForUpdate(status, old, 0);
    assert.deepEqual([status['status'], status['spec'], status.metadata], [{ ok: true }, old['spec'], { name: 'w' }]);
    const fresh = widget();
    definition.strategy.prepareForCreate?.(fresh, undefined, 0);
    assert.equal(fresh['status'], undefined);
  });
  it('counts changes of anything but metadata and status', () => {
    const of = (change: KubeObject) => JSON.stringify(definition.strategy.generationOf?.({ ...widget(), ...change }));
    assert.equal(of({ status: { a: 1 } }), of({ metadata: { name: 'other' } }));
    assert.notEqual(of({}), of({ spec: { size: 4 } }));
  });
  it('accepts no new objects while it is being deleted', () => {
    const leaving = structuredClone(crd);
    assert.equal(crdStrategy.beginDeletion?.(leaving, 0), true);
    assert.deepEqual(leaving.metadata.finalizers, ['customresourcecleanup.apiextensions.k8s.io']);
    assert.deepEqual(definitionsOf(leaving)[0]?.verbs, ['delete', 'deletecollection', 'get', 'list', 'watch']);
    leaving.metadata.deletionTimestamp = 'now';
    assert.equal(crdStrategy.beginDeletion?.(leaving, 0), false);
  });
});

it('stored versions grow and conditions keep their time', () => {
  const old = widgetCrd();
  const next = widgetCrd(undefined, {
    versions: [
      { name: 'v2', storage: true, served: true },
      { name: 'v1', storage: false, served: true },
    ],
  });
  crdStrategy.prepareForUpdate?.(next, old, 0);
  assert.deepEqual(next.status.storedVersions, ['v1', 'v2']);
  const condition = { type: 'Terminating', status: 'True', reason: 'A', message: '' } as const;
  assert.equal(setCondition(next, condition, 't1'), true);
  assert.equal(setCondition(next, { ...condition, reason: 'B' }, 't2'), true);
  assert.equal(conditionOf(next, 'Terminating')?.lastTransitionTime, 't1');
});

it('a scale subresource reads and writes the paths that the CRD names', () => {
  const scale = { specReplicasPath: '.spec.r', statusReplicasPath: '.status.r', labelSelectorPath: '.status.s' };
  const crd = widgetCrd(undefined, {}, { subresources: { scale } });
  settleNames(crd, [], '2026-01-01T00:00:00Z');
  const view = definitionsOf(crd)[0]?.subresources.find((one) => one.type === 'view')?.view;
  const widget: KubeObject = { metadata: { name: 'a' }, spec: { r: 2 }, status: { r: 1, s: 'app=a' } };
  const seen = view?.read(widget);
  assert.deepEqual([seen?.['spec'], seen?.['status']], [{ replicas: 2 }, { replicas: 1, selector: 'app=a' }]);
  const next = view?.write(widget, { metadata: { name: 'a', namespace: 'default' }, spec: { replicas: 5 } });
  assert.deepEqual(next?.['spec'], { r: 5 });
  assert.throws(() => view?.checkReadable?.({ metadata: {}, spec: {} }), /spec replicas field/);
});
