import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNOTATIONS } from '../../../apiserver/api/autoscaling/conversion-annotations.ts';
import { toV2 } from '../../../apiserver/api/autoscaling/v1-conversion.ts';

function converted(name: keyof typeof ANNOTATIONS, value: unknown): ReturnType<typeof toV2> {
  return toV2({
    metadata: { annotations: { [ANNOTATIONS[name]]: JSON.stringify(value) } },
    spec: {},
    status: {},
  } as never);
}

test('an annotation of autoscaling/v1 is ignored if Go could not read the field that it becomes', () => {
  const behavior = (Value: number) => ({ ScaleUp: { Policies: [{ Type: 'Pods', Value, PeriodSeconds: 1 }] } });
  assert.equal(converted('behavior', behavior(5)).spec.behavior?.scaleUp?.policies?.[0]?.value, 5);
  for (const [name, value] of [
    ['behavior', behavior(2 ** 31)],
    ['metrics', [{ type: 'Resource', resource: { name: 'cpu', targetAverageUtilization: 1.5 } }]],
    ['metrics', {}],
    ['statuses', [{ type: 'Resource', resource: { name: 'cpu', currentAverageValue: 'much' } }]],
    ['conditions', [{ type: 'A', status: 'True', lastTransitionTime: '33715-01-01T00:00:00Z' }]],
  ] as const)
    assert.deepEqual(converted(name, value), converted(name, null));
});
