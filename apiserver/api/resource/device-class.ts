import { type FieldError, fieldInvalid } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { qualifiedName } from '../../scheme/names.ts';
import { fields, type Infer, inline, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { nameWithAnyPrefix, same } from '../meta/rules.ts';
import { deviceSelector, opaqueDeviceConfiguration } from './device-selectors.ts';
import { RESOURCE_LIMITS, validateConfiguration, validateList, validateSelectors } from './rules.ts';

/** DeviceConfiguration */
export const deviceConfigurationFields = fields({
  opaque: message(1, opaqueDeviceConfiguration, 'Settings that only the driver understands.', { optional: true }),
});

export const deviceClassConfiguration = shape(
  'io.k8s.api.resource.v1.DeviceClassConfiguration',
  'Settings for drivers.',
  {
    ...inline(1, deviceConfigurationFields),
  },
);
export type DeviceClassConfiguration = Infer<typeof deviceClassConfiguration>;

export const deviceClassSpec = shape('io.k8s.api.resource.v1.DeviceClassSpec', 'Which devices belong to the class.', {
  selectors: list(1, deviceSelector, 'Requirements that a device must meet.', { listType: 'atomic' }),
  config: list(2, deviceClassConfiguration, 'Configuration for drivers.', { listType: 'atomic' }),
  extendedResourceName: text(4, 'Name by which containers ask for such a device as for a resource.', {
    optional: true,
  }),
});
export type DeviceClassSpec = Infer<typeof deviceClassSpec>;

export const deviceClass = kind(
  'io.k8s.api.resource.v1.DeviceClass',
  { group: 'resource.k8s.io', version: 'v1', kind: 'DeviceClass' },
  'A kind of devices that claims can ask for.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, deviceClassSpec, 'What is wanted.', { required: true }),
  },
);
export type DeviceClass = Infer<typeof deviceClass>;

/**
 * DeviceClass: devices that can be claimed by one name. Source: Kubernetes resource/v1, registry/resource/deviceclass.
 */
export const deviceClasses = defineKind(deviceClass, {
  plural: 'deviceclasses',
  scope: 'Cluster',
  strategy: { returnsDeleted: true, validateName: nameWithAnyPrefix },
  generationOf: ({ spec }) => spec,
  validate: (one) => validateDeviceClass(one),
  validateUpdate: validateDeviceClass,
  columns: [nameColumn, ageColumn],
});

function validateDeviceClass({ spec }: DeviceClass, old?: DeviceClass): readonly FieldError[] {
  const { selectors, config, extendedResourceName: name } = spec;
  const stored = old !== undefined && same(config, old.spec.config);
  return [
    ...validateSelectors(selectors, 'spec.selectors'),
    ...validateList(config, RESOURCE_LIMITS.configs, 'spec.config', (one, at) =>
      validateConfiguration(one, at, stored),
    ),
    ...(name === undefined || isExtendedResource(name)
      ? []
      : [fieldInvalid('spec.extendedResourceName', name, 'must be a valid extended resource name')]),
  ];
}

const isExtendedResource = (name: string): boolean =>
  name.includes('/') &&
  !name.includes('kubernetes.io/') &&
  !name.startsWith('requests.') &&
  qualifiedName(`requests.${name}`).length === 0;
