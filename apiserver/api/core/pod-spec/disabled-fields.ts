import type { PodSpec, PodTemplateSpec } from './pod-spec.ts';
import { everyContainer } from './visit.ts';

/**
 * Drops the fields of feature gates that are off by default, unless the old object already uses them. Source:
 * Kubernetes api/pod dropDisabledFields.
 */
export function dropDisabledFields(spec: PodSpec, old?: PodSpec): void {
  if (old?.schedulingGroup === undefined) delete spec.schedulingGroup;
  for (const kind of ['clusterTrustBundle', 'podCertificate'] as const) {
    if (sourcesOf(old).some((source) => source[kind] !== undefined)) continue;
    for (const source of sourcesOf(spec)) delete source[kind];
  }
  const stops = (of: PodSpec | undefined): boolean =>
    of !== undefined && everyContainer(of, '').some(({ container }) => container.lifecycle?.stopSignal !== undefined);
  if (stops(old)) return;
  for (const { container } of everyContainer(spec, '')) {
    const { lifecycle } = container;
    if (lifecycle?.stopSignal === undefined) continue;
    delete lifecycle.stopSignal;
    if (Object.keys(lifecycle).length === 0) delete container.lifecycle;
  }
}

interface Workload {
  readonly spec: { readonly template?: PodTemplateSpec | undefined };
}

/** Like `dropDisabledFields`, for the template of a workload. */
export function dropDisabledTemplateFields({ spec }: Workload, old?: Workload): void {
  if (spec.template) dropDisabledFields(spec.template.spec, old?.spec.template?.spec);
}

const sourcesOf = (spec: PodSpec | undefined) =>
  (spec?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
