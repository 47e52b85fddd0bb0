import { type FieldError, fieldDuplicate, fieldInvalid, fieldNotSupported } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, int64, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { immutable, same } from '../meta/rules.ts';

export const tokenRequest = shape(
  'io.k8s.api.storage.v1.TokenRequest',
  'A token of the service account of each Pod that the driver mounts a volume for.',
  {
    audience: text(1, 'The audience of the token; empty: the API server.', { required: true }),
    expirationSeconds: int64(2, 'How long the token is valid, at least 600 seconds.', { optional: true }),
  },
);
export type TokenRequest = Infer<typeof tokenRequest>;

export const csiDriverSpec = shape('io.k8s.api.storage.v1.CSIDriverSpec', 'How Kubernetes works with the driver.', {
  attachRequired: bool(
    1,
    'Volumes are attached to a node before they are mounted. Default: true. It cannot be changed.',
    {
      optional: true,
    },
  ),
  podInfoOnMount: bool(2, 'The driver is told at a mount which Pod it is for. Default: false.', { optional: true }),
  volumeLifecycleModes: list(
    3,
    'string',
    'The volumes that the driver offers: Persistent, Ephemeral or both. Default: Persistent. It cannot be changed.',
    { listType: 'set' },
  ),
  storageCapacity: bool(4, 'The scheduler looks at the capacity that the driver publishes. Default: false.', {
    optional: true,
  }),
  fsGroupPolicy: text(5, 'When the group of the files of a volume is changed to that of the Pod.', { optional: true }),
  tokenRequests: list(6, tokenRequest, 'Tokens of service accounts that the driver gets at a mount.', {
    listType: 'atomic',
  }),
  requiresRepublish: bool(7, 'The driver is asked again and again to mount, so that it can renew what it mounted.', {
    optional: true,
  }),
  seLinuxMount: bool(8, 'The driver takes the SELinux label as an option of the mount. Default: false.', {
    optional: true,
  }),
  nodeAllocatableUpdatePeriodSeconds: int64(
    9,
    'How often nodes ask the driver how many volumes they can have, at least every 10 seconds. Unset: at its start only.',
    { optional: true },
  ),
  serviceAccountTokenInSecrets: bool(
    10,
    'Tokens are handed over among the secrets of a mount, not among the attributes of the volume.',
    { optional: true },
  ),
  preventPodSchedulingIfMissing: bool(11, 'Pods with volumes of the driver wait for a node that has it.', {
    optional: true,
  }),
});
export type CSIDriverSpec = Infer<typeof csiDriverSpec>;

export const csiDriver = kind(
  'io.k8s.api.storage.v1.CSIDriver',
  { group: 'storage.k8s.io', version: 'v1', kind: 'CSIDriver' },
  'A storage driver that is installed in the cluster.',
  {
    metadata: message(1, objectMeta, 'Its name is the one that the driver gives itself.'),
    spec: message(2, csiDriverSpec, 'How Kubernetes works with the driver.', { required: true }),
  },
);
export type CSIDriver = Infer<typeof csiDriver>;

/** CSIDriver. Source: Kubernetes storage/v1, registry/storage/csidriver. */
export const csiDrivers = defineKind(csiDriver, {
  plural: 'csidrivers',
  scope: 'Cluster',
  strategy: { returnsDeleted: true, allowUnconditionalUpdate: false },
  defaults: setDriverDefaults,
  generationOf: ({ spec }) => spec,
  firstGeneration: 0,
  prepareForCreate: ({ spec }) => dropUnservedFields(spec),
  prepareForUpdate: ({ spec }, old) => {
    if (old.spec.preventPodSchedulingIfMissing === undefined) dropUnservedFields(spec);
  },
  validate: ({ spec }) => validateDriver(spec),
  validateUpdate: ({ spec }, old) => [
    ...validateDriver(spec),
    ...immutable(spec.attachRequired, old.spec.attachRequired, 'spec.attachedRequired'),
    ...immutable(spec.volumeLifecycleModes, old.spec.volumeLifecycleModes, 'spec.volumeLifecycleModes'),
  ],
  warnings: ({ spec }, old) => {
    const isNew = old === undefined || !same(spec.tokenRequests, old.spec.tokenRequests);
    return isNew && (spec.tokenRequests ?? []).length > 0 && spec.serviceAccountTokenInSecrets === undefined
      ? [TOKENS_IN_ATTRIBUTES]
      : [];
  },
  columns: [
    nameColumn,
    column('AttachRequired', 'Volumes are attached first.', ({ spec }) => spec.attachRequired ?? true, {
      type: 'boolean',
    }),
    column('PodInfoOnMount', 'It is told about the Pod.', ({ spec }) => spec.podInfoOnMount ?? false, {
      type: 'boolean',
    }),
    column('StorageCapacity', 'It publishes its capacity.', ({ spec }) => spec.storageCapacity ?? false, {
      type: 'boolean',
    }),
    column(
      'TokenRequests',
      'Audiences of the tokens that it gets.',
      ({ spec }) => spec.tokenRequests?.map(({ audience }) => audience).join(',') ?? '<unset>',
    ),
    column('RequiresRepublish', 'It is asked again and again.', ({ spec }) => spec.requiresRepublish ?? false, {
      type: 'boolean',
    }),
    column(
      'Modes',
      'The volumes that it offers.',
      ({ spec }) => (spec.volumeLifecycleModes ?? []).join(',') || '<none>',
    ),
    ageColumn,
  ],
});

const TOKENS_IN_ATTRIBUTES =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes';

function setDriverDefaults({ spec }: CSIDriver): void {
  spec.attachRequired ??= true;
  spec.podInfoOnMount ??= false;
  spec.storageCapacity ??= false;
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType';
  if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ['Persistent'];
  spec.requiresRepublish ??= false;
  spec.seLinuxMount ??= false;
}

/** The field belongs to a feature gate that is off by default. */
function dropUnservedFields(spec: CSIDriverSpec): void {
  delete spec.preventPodSchedulingIfMissing;
}

function validateDriver(spec: CSIDriverSpec): readonly FieldError[] {
  const { fsGroupPolicy, volumeLifecycleModes = [], nodeAllocatableUpdatePeriodSeconds: period } = spec;
  const errors: FieldError[] = [];
  const policies = ['File', 'None', 'ReadWriteOnceWithFSType'];
  if (fsGroupPolicy !== undefined && !policies.includes(fsGroupPolicy))
    errors.push(fieldNotSupported('spec.fsGroupPolicy', fsGroupPolicy, policies));
  errors.push(...validateTokenRequests(spec.tokenRequests ?? [], 'spec.tokenRequests'));
  const modes = ['Persistent', 'Ephemeral'];
  for (const mode of volumeLifecycleModes)
    if (!modes.includes(mode)) errors.push(fieldNotSupported('spec.volumeLifecycleModes', mode, modes));
  if (period !== undefined && period < 10)
    errors.push(
      fieldInvalid('spec.nodeAllocatableUpdatePeriodSeconds', period, 'must be greater than or equal to 10 seconds'),
    );
  if (spec.serviceAccountTokenInSecrets !== undefined && (spec.tokenRequests ?? []).length === 0)
    errors.push(
      fieldInvalid(
        'spec.serviceAccountTokenInSecrets',
        spec.serviceAccountTokenInSecrets,
        'serviceAccountTokenInSecrets is set but no tokenRequests are specified',
      ),
    );
  return errors;
}

function validateTokenRequests(requests: readonly TokenRequest[], field: string): readonly FieldError[] {
  const isRepeated = repeats(requests.map(({ audience }) => audience));
  return requests.flatMap(({ audience, expirationSeconds: seconds }, i) => {
    if (isRepeated[i]) return [fieldDuplicate(`${field}[${i}].audience`, audience)];
    const place = `${field}[${i}].expirationSeconds`;
    if (seconds !== undefined && seconds < 600)
      return [fieldInvalid(place, seconds, 'may not specify a duration less than 10 minutes')];
    if (seconds !== undefined && seconds > 2 ** 32)
      return [fieldInvalid(place, seconds, 'may not specify a duration larger than 2^32 seconds')];
    return [];
  });
}
