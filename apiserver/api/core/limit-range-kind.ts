import { createdAtColumn, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { type LimitRangeItem, limitRange } from './limit-range.ts';
import { validateLimits } from './limit-range-rules.ts';

/** LimitRange. Source: Kubernetes core/v1, registry/core/limitrange. */
export const limitRanges = defineKind(limitRange, {
  plural: 'limitranges',
  shortNames: ['limits'],
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create'] },
  undelete: { wave: 'prerequisites' },
  strategy: { allowCreateOnUpdate: true },
  defaults: ({ spec }) => spec.limits?.forEach(setItemDefaults),
  prepareForCreate: ({ metadata }) => {
    // Both are new UUIDs; kube-apiserver generates a second one.
    metadata.name ||= metadata.uid;
  },
  validate: ({ spec }) => validateLimits(spec.limits ?? [], 'spec.limits'),
  columns: [nameColumn, createdAtColumn],
});

/**
 * The defaults for containers: the limit is the maximum, the request is the limit or else the minimum. Source:
 * SetDefaults_LimitRangeItem.
 */
function setItemDefaults(item: LimitRangeItem): void {
  if (item.type !== 'Container') return;
  const limits = { ...item.max, ...item.default };
  const requests = { ...item.min, ...limits, ...item.defaultRequest };
  if (Object.keys(limits).length > 0) item.default = limits;
  if (Object.keys(requests).length > 0) item.defaultRequest = requests;
}
