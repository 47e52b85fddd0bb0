import assert from 'node:assert/strict';
import { it } from 'node:test';
import { services } from '../../apiserver/api/core/service-kind.ts';
import { namedFields } from '../../apiserver/apply/managed-kind.ts';
import type { JsonObject, KubeObject } from '../../apiserver/scheme/json.ts';
import { undoChange } from '../../history/revert/undo.ts';

const entry = (manager: string, ...fields: readonly string[]) => ({
  manager,
  operation: 'Apply',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1: namedFields(...fields) as JsonObject,
});
const labelled = (labels?: object, ...managedFields: readonly object[]) => ({
  metadata: { ...(labels && { labels }), ...(managedFields.length > 0 && { managedFields }) },
});
const spec = (fields: object) => ({ metadata: {}, spec: fields });
const ports = (...numbers: readonly number[]) => spec({ ports: numbers.map((port) => ({ port, protocol: 'TCP' })) });
const [X, Y] = ['metadata.labels.x', 'metadata.labels.y'];
const controller = entry('kube-controller-manager', Y);

/** The states before and after a change, the current state, and the result. */
const CASES: Readonly<Record<string, readonly object[]>> = {
  'removes an added map': [labelled(), labelled({ x: '1' }), labelled({ x: '1' }), labelled()],
  'keeps a later addition': [labelled(), labelled({ x: '1' }), labelled({ x: '1', y: '1' }), labelled({ y: '1' })],
  'keeps a later value': [labelled({ x: '1' }), labelled({ x: '2' }), labelled({ x: '3' }), labelled({ x: '3' })],
  'keeps a later removal': [labelled({ x: '1', y: '1' }), labelled({ x: '2' }), labelled(), labelled()],
  'keeps what a controller has added': [
    labelled(),
    labelled({ x: '1', y: '1' }, controller),
    labelled({ x: '1', y: '1' }, controller),
    labelled({ y: '1' }, controller),
  ],
  'omits what a controller has removed': [
    labelled({ x: '1', y: '1' }, controller),
    labelled(),
    labelled(),
    labelled({ x: '1' }),
  ],
  'returns a field to its manager': [
    labelled({ x: '1' }, entry('a', X)),
    labelled({ x: '2' }, entry('b', X)),
    labelled({ x: '2', y: '1' }, entry('b', X, Y)),
    labelled({ x: '1', y: '1' }, entry('a', X), entry('b', Y)),
  ],
  'restores the order of a list': [ports(1, 2, 3), ports(3, 4, 1), ports(3, 4, 1), ports(1, 2, 3)],
  'keeps a later item': [ports(1, 2), ports(1), ports(1, 3), ports(1, 3, 2)],
  'restores a list with equal keys as a whole': [ports(1, 1), ports(1), ports(1), ports(1, 1)],
  'keeps an assigned address': [
    spec({ clusterIP: 'a', type: 'ClusterIP' }),
    spec({ clusterIP: 'b', type: 'NodePort' }),
    spec({ clusterIP: 'b', type: 'NodePort' }),
    spec({ clusterIP: 'b', type: 'ClusterIP' }),
  ],
};

for (const [name, states] of Object.entries(CASES))
  it(`a revert ${name}`, () => {
    const [before = {}, after = {}, current = {}, expected] = states as readonly KubeObject[];
    const { object } = undoChange(services, { before, after, current }, undefined);
    assert.deepEqual(JSON.parse(JSON.stringify(object)), expected);
  });
