import type { ObjectMeta } from '../../scheme/meta-v1.ts';

const PREFIX = 'autoscaling.alpha.kubernetes.io';

/**
 * The annotations in which autoscaling/v1 stores the data that it has no fields for. Source: Kubernetes
 * apis/autoscaling/annotations.go.
 */
export const ANNOTATIONS = {
  metrics: `${PREFIX}/metrics`,
  statuses: `${PREFIX}/current-metrics`,
  conditions: `${PREFIX}/conditions`,
  behavior: `${PREFIX}/behavior`,
} as const;

/** Reserved for the conversion: values that clients write are dropped. */
export const CONVERSION_ANNOTATIONS: readonly string[] = [
  ...Object.values(ANNOTATIONS),
  `${PREFIX}/scale-down-tolerance`,
  `${PREFIX}/scale-up-tolerance`,
];

export function withoutConversion<T extends { metadata: ObjectMeta }>(object: T): T {
  const { annotations, ...metadata } = object.metadata;
  if (annotations === undefined) return object;
  const left = Object.entries(annotations).filter(([name]) => !CONVERSION_ANNOTATIONS.includes(name));
  const kept = left.length === 0 ? {} : { annotations: Object.fromEntries(left) };
  return { ...object, metadata: { ...metadata, ...kept } };
}
