import { type FieldError, fieldForbidden, fieldInvalid, fieldTooMany } from '../../errors.ts';
import { ageOf } from '../../printers/duration.ts';
import type { StoredVersion } from '../../registry/definition.ts';
import { condition, objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { UnreadableValue } from '../../store/unreadable.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { validateConditions } from '../meta/conditions.ts';
import { revised } from '../stored-versions/revised-shapes.ts';
import { deviceSelector, deviceTaint } from './device-selectors.ts';
import { validateDriverName, validateLabelText, validatePoolName } from './rules.ts';
import { validateTaint } from './slice-rules.ts';

const deviceTaintSelector = shape(
  'io.k8s.api.resource.v1.DeviceTaintSelector',
  'Selects the devices that match all of the fields that are set.',
  {
    driver: text(2, 'Name of the driver that publishes the devices.', { optional: true }),
    pool: text(3, 'Name of the pool that the devices belong to.', { optional: true }),
    device: text(4, 'Name of the device within its pool.', { optional: true }),
    all: bool(6, 'Selects every device. Must be true if set, and excludes the other fields.', {
      optional: true,
      since: '1.38',
    }),
  },
);

const deviceTaintRuleSpec = shape(
  'io.k8s.api.resource.v1.DeviceTaintRuleSpec',
  'A taint and the devices that it applies to.',
  {
    deviceSelector: message(
      1,
      deviceTaintSelector,
      'Devices to taint. If unset, it matches none; if empty, it matches all.',
      { optional: true },
    ),
    taint: message(2, deviceTaint, 'Taint of the selected devices. A change of its effect renews `timeAdded`.', {
      required: true,
    }),
  },
);

const deviceTaintRuleStatus = shape(
  'io.k8s.api.resource.v1.DeviceTaintRuleStatus',
  'Observed state of a DeviceTaintRule.',
  {
    conditions: list(
      1,
      condition,
      'At most 8 conditions. EvictionInProgress counts the Pods that are evicted or, with the effect None, would be.',
      { listType: 'map', listMapKeys: ['type'], merge: 'type' },
    ),
  },
);

export const deviceTaintRule = kind(
  'io.k8s.api.resource.v1.DeviceTaintRule',
  { group: 'resource.k8s.io', version: 'v1', kind: 'DeviceTaintRule' },
  'DeviceTaintRule adds a taint to devices, with the same effect as if their driver had published it.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, deviceTaintRuleSpec, 'Desired taint and its devices.', { required: true }),
    status: message(3, deviceTaintRuleStatus, 'Progress of the eviction. Read-only; set by the system.'),
  },
);
export type DeviceTaintRule = Infer<typeof deviceTaintRule>;

/** Until 1.34, a rule could select by class or expression. Without those fields, it would taint other devices too. */
const ruleV1alpha3: StoredVersion = {
  schema: revised(deviceTaintRule, 'spec.deviceSelector', {
    deviceClassName: text(1, '', { optional: true }),
    selectors: list(5, deviceSelector, ''),
  }),
  upgrade(object) {
    const selector = (object as DeviceTaintRule).spec.deviceSelector ?? {};
    if ('deviceClassName' in selector || 'selectors' in selector)
      throw new UnreadableValue('the rule selects devices by class or expression, which v1 cannot express');
    return object;
  },
};

const MAX_CONDITIONS = 8;
const timestamp = (nowMs: number): string => `${new Date(nowMs).toISOString().slice(0, 19)}Z`;

/** DeviceTaintRule. Source: Kubernetes resource.k8s.io/v1, registry/resource/devicetaintrule. */
export const deviceTaintRules = defineKind(deviceTaintRule, {
  plural: 'devicetaintrules',
  scope: 'Cluster',
  availability: { gate: 'DRADeviceTaintRules' },
  olderVersions: { v1alpha3: ruleV1alpha3, v1beta2: {} },
  undelete: { wave: 'last' },
  subresources: [
    statusOf(deviceTaintRule, {
      ...ONLY_STATUS,
      validate: ({ status: { conditions = [] } }) => [
        ...validateConditions(conditions, 'status.conditions'),
        ...(conditions.length > MAX_CONDITIONS
          ? [fieldTooMany('status.conditions', conditions.length, MAX_CONDITIONS)]
          : []),
      ],
    }),
  ],
  generationOf: ({ spec }) => spec,
  prepareForCreate: ({ spec: { taint } }, _context, nowMs) => {
    taint.timeAdded ??= timestamp(nowMs);
  },
  prepareForUpdate: ({ spec: { taint } }, { spec: { taint: old } }, nowMs) => {
    // Tolerations count their seconds from the start of the effect.
    if (!taint.timeAdded || (taint.effect !== old.effect && taint.timeAdded === old.timeAdded))
      taint.timeAdded = timestamp(nowMs);
  },
  validate: validateRule,
  // A later release may have stored an effect that is unknown here.
  validateUpdate: (next, old) =>
    validateRule(next).filter(
      ({ field }) => field !== 'spec.taint.effect' || next.spec.taint.effect !== old.spec.taint.effect,
    ),
  warnings: ({ spec: { deviceSelector: selector } }) =>
    serves({ since: '1.38' }) && selector !== undefined && Object.keys(selector).length === 0
      ? ['spec.deviceSelector: an empty selector matches every device from every driver in the cluster']
      : [],
  columns: [
    nameColumn,
    column('Key', 'Key of the taint.', ({ spec }) => spec.taint.key),
    column('Value', 'Value of the taint.', ({ spec }) => spec.taint.value ?? ''),
    column('Effect', 'Effect of the taint.', ({ spec }) => spec.taint.effect),
    column('TimeAdded', 'Time elapsed since the effect began.', ({ spec: { taint } }) =>
      taint.timeAdded ? ageOf(taint.timeAdded) : '',
    ),
    ageColumn,
  ],
});

function validateRule({ spec }: DeviceTaintRule): readonly FieldError[] {
  const { driver, pool, device } = spec.deviceSelector ?? {};
  return [
    ...(driver === undefined ? [] : validateDriverName(driver, 'spec.deviceSelector.driver')),
    ...(pool === undefined ? [] : validatePoolName(pool, 'spec.deviceSelector.pool')),
    ...(device === undefined ? [] : validateLabelText(device, 'spec.deviceSelector.device')),
    ...validateAll(spec.deviceSelector ?? {}, 'spec.deviceSelector'),
    ...validateTaint(spec.taint, 'spec.taint'),
  ];
}

function validateAll({ all, ...others }: Infer<typeof deviceTaintSelector>, field: string): readonly FieldError[] {
  if (all === undefined) return [];
  return [
    ...Object.keys(others).map((name) => fieldForbidden(`${field}.${name}`, 'may not be set when all is set')),
    ...(all ? [] : [fieldInvalid(`${field}.all`, false, 'must not be equal to false')]),
  ];
}
