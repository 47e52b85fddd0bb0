import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { sliceV1alpha3, sliceV1beta1 } from '../stored-versions/resource.ts';
import { type ResourceSlice, resourceSlice } from './resource-slice.ts';
import { validateSlice } from './slice-rules.ts';

const SELECTORS = {
  'spec.nodeName': ({ spec }: ResourceSlice) => spec.nodeName ?? '',
  'spec.driver': ({ spec }: ResourceSlice) => spec.driver,
};

/**
 * ResourceSlice: the devices that a driver has on a node or in a pool. Source: Kubernetes resource/v1,
 * registry/resource/resourceslice.
 */
export const resourceSlices = defineKind(resourceSlice, {
  plural: 'resourceslices',
  definition: {
    rejectsNamespaceSelector: true,
    unknownFieldSelector: (field) => `field label not supported for resource.k8s.io/v1, Kind=ResourceSlice: ${field}`,
  },
  scope: 'Cluster',
  olderVersions: { v1alpha3: sliceV1alpha3, v1beta1: sliceV1beta1, v1beta2: {} },
  strategy: { returnsDeleted: true, countsDroppedFields: true },
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => {
    if (serves({ until: '1.34' })) spec.devices ??= null;
    else if (spec.devices === null) delete spec.devices;
    if (serves({ until: '1.37' })) zeroUnsetCounters(spec);
  },
  prepareForCreate: (slice, _context, nowMs) => addTaintTimes(slice, nowMs),
  prepareForUpdate: (slice, _old, nowMs) => addTaintTimes(slice, nowMs),
  validate: (slice) => validateSlice(slice),
  validateUpdate: validateSlice,
  warnings: ({ spec: { driver } }) =>
    driver === driver.toLowerCase()
      ? []
      : [`spec.driver: driver names should be lowercase; ${JSON.stringify(driver)} contains uppercase characters`],
  fieldSelectors: SELECTORS,
  variants: [[{ since: '1.37' }, { fieldSelectors: { ...SELECTORS, 'spec.pool.name': ({ spec }) => spec.pool.name } }]],
  columns: [
    nameColumn,
    column('Node', 'Node that provides the devices.', ({ spec }) => spec.nodeName ?? ''),
    column('Driver', 'Driver that manages the devices.', ({ spec }) => spec.driver),
    column('Pool', 'Pool that the devices belong to.', ({ spec }) => spec.pool.name),
    ageColumn,
  ],
});

/** The amount that a device consumes is optional only in later releases. */
function zeroUnsetCounters({ devices }: ResourceSlice['spec']): void {
  for (const { counters = {} } of (devices ?? []).flatMap(({ consumesCounters = [] }) => consumesCounters))
    for (const counter of Object.values(counters)) if (counter.valueFrom === undefined) counter.value ??= '0';
}

/** Sets the time of each taint that has none to the time of the request. */
function addTaintTimes({ spec }: ResourceSlice, nowMs: number): void {
  const now = `${new Date(nowMs).toISOString().slice(0, 19)}Z`;
  for (const { taints = [] } of spec.devices ?? []) for (const taint of taints) taint.timeAdded ??= now;
}
