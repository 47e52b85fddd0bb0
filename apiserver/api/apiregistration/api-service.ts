import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { dns1035Label, dns1123Subdomain, pathSegment } from '../../scheme/names.ts';
import { bool, bytes, type Infer, int32, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf } from '../define-kind.ts';

export const serviceReference = shape(
  'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.ServiceReference',
  'The Service behind which the API server is.',
  {
    namespace: text(1, 'Its namespace.'),
    name: text(2, 'Its name.'),
    port: int32(3, 'The port.', { optional: true }),
  },
);
export type ServiceReference = Infer<typeof serviceReference>;

export const apiServiceSpec = shape(
  'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIServiceSpec',
  'The version of an API group, and the server that serves it.',
  {
    service: message(1, serviceReference, 'The Service.', { optional: true }),
    group: text(2, 'API group that is served.'),
    version: text(3, 'Version of the group.'),
    insecureSkipTLSVerify: bool(4, 'The certificate of the server is not looked at.'),
    caBundle: bytes(5, 'CA certificates that verify the server, PEM.', { listType: 'atomic' }),
    groupPriorityMinimum: int32(7, 'Place of the group among others; higher ones come first.', { required: true }),
    versionPriority: int32(8, 'Place of the version in its group; higher ones come first.', { required: true }),
  },
);
export type APIServiceSpec = Infer<typeof apiServiceSpec>;

export const apiServiceCondition = shape(
  'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIServiceCondition',
  'One observation about the service.',
  {
    type: text(1, 'What is observed.', { required: true }),
    status: text(2, 'True, False or Unknown.', { required: true }),
    lastTransitionTime: time(3, 'When status last changed.'),
    reason: text(4, 'Machine-readable reason.'),
    message: text(5, 'The same for people.'),
  },
);
export type APIServiceCondition = Infer<typeof apiServiceCondition>;

export const apiServiceStatus = shape(
  'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIServiceStatus',
  'Whether the version is served.',
  {
    conditions: list(1, apiServiceCondition, 'Observations about the state, one of each type.', {
      listType: 'map',
      listMapKeys: ['type'],
      merge: 'type',
    }),
  },
);
export type APIServiceStatus = Infer<typeof apiServiceStatus>;

export const apiService = kind(
  'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIService',
  { group: 'apiregistration.k8s.io', version: 'v1', kind: 'APIService' },
  'Which server answers an API group version.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, apiServiceSpec, 'What is wanted.'),
    status: message(3, apiServiceStatus, 'What is observed.'),
  },
);
export type APIService = Infer<typeof apiService>;

/** APIService: which server answers for a version of a group. Source: kube-aggregator apiregistration/v1. */
export const apiServices = defineKind(apiService, {
  plural: 'apiservices',
  categories: ['api-extensions'],
  scope: 'Cluster',
  subresources: [
    statusOf(apiService, {
      ...ONLY_STATUS,
      keepMetadata: ['labels', 'annotations', 'finalizers', 'ownerReferences'],
      validate: validateStatus,
    }),
  ],
  defaults: ({ spec }) => {
    if (spec.service !== undefined) spec.service.port ??= 443;
  },
  prepareForCreate: (service, _context, nowMs) => {
    if (service.spec.service === undefined) service.status.conditions = [localAvailable(service, nowMs)];
  },
  validate: validateService,
  strategy: { allowUnconditionalUpdate: false, validateName: pathSegment },
  definition: { storagePath: 'apiregistration.k8s.io/apiservices' },
  columns: [
    nameColumn,
    column('Service', 'The Service that answers; Local is this server.', ({ spec: { service } }) =>
      service === undefined ? 'Local' : `${service.namespace ?? ''}/${service.name ?? ''}`,
    ),
    column('Available', 'Whether requests are answered.', availability),
    ageColumn,
  ],
});

const localAvailable = ({ metadata }: APIService, nowMs: number): APIServiceCondition => ({
  type: 'Available',
  status: 'True',
  lastTransitionTime: metadata.creationTimestamp ?? `${new Date(nowMs).toISOString().slice(0, 19)}Z`,
  reason: 'Local',
  message: 'Local APIServices are always available',
});

function availability({ status }: APIService): string {
  const condition = status.conditions?.find(({ type }) => type === 'Available');
  if (condition === undefined) return 'Unknown';
  const { status: text, reason = '' } = condition;
  return text === 'True' || reason === '' ? text : `${text} (${reason})`;
}

function validateService({ metadata, spec }: APIService): readonly FieldError[] {
  const { group = '', version = '', groupPriorityMinimum, versionPriority } = spec;
  const errors: FieldError[] = [];
  const required = `${version}.${group}`;
  for (const field of ['generateName', 'name'] as const) {
    const name = metadata[field] ?? '';
    if (name !== required && name !== '' && pathSegment(name, false).length === 0)
      errors.push(
        fieldInvalid(`metadata.${field}`, name, `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(required)}`),
      );
  }
  if (group === '' && version !== 'v1')
    errors.push(fieldRequired('spec.group', 'only v1 may have an empty group and it better be legacy kube'));
  if (group !== '') errors.push(...dns1123Subdomain(group).map((text) => fieldInvalid('spec.group', group, text)));
  errors.push(...dns1035Label(version).map((text) => fieldInvalid('spec.version', version, text)));
  errors.push(
    ...within(groupPriorityMinimum, 20_000, 'spec.groupPriorityMinimum'),
    ...within(versionPriority, 1000, 'spec.versionPriority'),
  );
  return [...errors, ...validateBackend(spec)];
}

const within = (value: number, most: number, field: string): readonly FieldError[] =>
  value > 0 && value <= most ? [] : [fieldInvalid(field, value, `must be positive and less than ${most}`)];

function validateBackend({ service, caBundle, insecureSkipTLSVerify }: APIServiceSpec): readonly FieldError[] {
  const errors: FieldError[] = [];
  const bundle = Buffer.from(caBundle ?? '', 'base64').length;
  const insecure = insecureSkipTLSVerify === true;
  const field = 'spec.insecureSkipTLSVerify';
  if (service === undefined) {
    if (bundle > 0)
      errors.push(fieldInvalid('spec.caBundle', `${bundle} bytes`, 'local APIServices may not have a caBundle'));
    if (insecure) errors.push(fieldInvalid(field, true, 'local APIServices may not have insecureSkipTLSVerify'));
    return errors;
  }
  const { namespace = '', name = '', port = 0 } = service;
  if (namespace === '') errors.push(fieldRequired('spec.service.namespace', ''));
  if (name === '') errors.push(fieldRequired('spec.service.name', ''));
  if (port < 1 || port > 65535)
    errors.push(fieldInvalid('spec.service.port', port, 'port is not valid: must be between 1 and 65535, inclusive'));
  if (insecure && bundle > 0) errors.push(fieldInvalid(field, true, 'may not be true if caBundle is present'));
  return errors;
}

function validateStatus({ status }: APIService): readonly FieldError[] {
  const statuses = ['True', 'False', 'Unknown'];
  return (status.conditions ?? []).flatMap((condition, i) =>
    statuses.includes(condition.status)
      ? []
      : [fieldNotSupported(`status.conditions[${i}].status`, condition.status, statuses)],
  );
}
