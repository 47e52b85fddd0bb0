import { type FieldError, fieldDuplicate, fieldInvalid, fieldNotSupported } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { bool, type Infer, int64, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { immutable, same } from '../meta/rules.ts';

export const tokenRequest = shape(
  'io.k8s.api.storage.v1.TokenRequest',
  'Parameters of a ServiceAccount token that is passed to a CSI driver.',
  {
    audience: text(1, 'Intended audience of the token. If empty, the audiences of the API server are used.', {
      required: true,
    }),
    expirationSeconds: int64(2, 'Requested lifetime of the token in seconds, at least 600. One hour if unset.', {
      optional: true,
    }),
  },
);
export type TokenRequest = Infer<typeof tokenRequest>;

export const csiDriverSpec = shape(
  'io.k8s.api.storage.v1.CSIDriverSpec',
  'Determines how Kubernetes calls a CSI driver.',
  {
    attachRequired: bool(
      1,
      'Whether volumes must be attached to a node before they are mounted. Defaults to true. Immutable.',
      { optional: true },
    ),
    podInfoOnMount: bool(
      2,
      "Whether to pass the Pod's name, namespace, UID and ServiceAccount to the driver on mount. Defaults to false.",
      { optional: true },
    ),
    volumeLifecycleModes: list(
      3,
      'string',
      'Volume modes that the driver supports: Persistent, Ephemeral or both. Defaults to Persistent. Immutable.',
      { listType: 'set' },
    ),
    storageCapacity: bool(
      4,
      'Whether the scheduler considers the CSIStorageCapacity objects that the driver publishes. Defaults to false.',
      { optional: true },
    ),
    fsGroupPolicy: text(
      5,
      "When to apply a Pod's `fsGroup` to the driver's volumes: ReadWriteOnceWithFSType, File (always) or None. " +
        'Defaults to ReadWriteOnceWithFSType.',
      { optional: true },
    ),
    tokenRequests: list(
      6,
      tokenRequest,
      "Tokens of the Pod's ServiceAccount to pass to the driver on mount, at most one per audience.",
      { listType: 'atomic' },
    ),
    requiresRepublish: bool(
      7,
      'Whether the kubelet repeats the mount call periodically so that the driver can refresh the volume. ' +
        'Defaults to false.',
      { optional: true },
    ),
    seLinuxMount: bool(8, 'Whether the driver supports mounting with an SELinux context option. Defaults to false.', {
      optional: true,
    }),
    nodeAllocatableUpdatePeriodSeconds: int64(
      9,
      "Interval in seconds, at least 10, at which nodes refresh the driver's volume limit. " +
        'If unset, the limit is not refreshed.',
      { optional: true, gate: 'MutableCSINodeAllocatableCount' },
    ),
    serviceAccountTokenInSecrets: bool(
      10,
      'Whether to pass ServiceAccount tokens in the secrets of the mount call instead of its volume context. ' +
        'Requires `tokenRequests`.',
      { optional: true, since: '1.35' },
    ),
    preventPodSchedulingIfMissing: bool(
      11,
      "Whether to keep Pods that use the driver's volumes off nodes where the driver is not installed.",
      { optional: true, gate: 'VolumeLimitScaling', since: '1.36' },
    ),
  },
);
export type CSIDriverSpec = Infer<typeof csiDriverSpec>;

export const csiDriver = kind(
  'io.k8s.api.storage.v1.CSIDriver',
  { group: 'storage.k8s.io', version: 'v1', kind: 'CSIDriver' },
  'CSIDriver describes a Container Storage Interface driver that is installed in the cluster.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata. The name must be the one that the driver reports.'),
    spec: message(2, csiDriverSpec, 'Capabilities and requirements of the CSI driver.', { required: true }),
  },
);
export type CSIDriver = Infer<typeof csiDriver>;

/** CSIDriver. Source: Kubernetes storage/v1, registry/storage/csidriver. */
export const csiDrivers = defineKind(csiDriver, {
  plural: 'csidrivers',
  scope: 'Cluster',
  olderVersions: { v1beta1: {} },
  undelete: { wave: 'prerequisites' },
  strategy: { returnsDeleted: true, allowUnconditionalUpdate: false },
  defaults: setDriverDefaults,
  generationOf: ({ spec }) => spec,
  firstGeneration: 0,
  variants: [
    [
      { gate: 'VolumeLimitScaling' },
      {
        strategy: { returnsDeleted: true, allowUnconditionalUpdate: false, hasNewDefaults: true },
        defaults: (driver) => {
          setDriverDefaults(driver);
          driver.spec.preventPodSchedulingIfMissing ??= false;
        },
      },
    ],
  ],
  validate: ({ spec }) => validateDriver(spec),
  validateUpdate: ({ spec }, old) => [
    ...validateDriver(spec),
    ...immutable(
      spec.attachRequired,
      old.spec.attachRequired,
      serves({ since: '1.38' }) ? 'spec.attachRequired' : 'spec.attachedRequired',
    ),
    ...immutable(spec.volumeLifecycleModes, old.spec.volumeLifecycleModes, 'spec.volumeLifecycleModes'),
  ],
  warnings: ({ spec }, old) => {
    const isNew = old === undefined || !same(spec.tokenRequests, old.spec.tokenRequests);
    return isNew &&
      serves({ since: '1.35' }) &&
      (spec.tokenRequests ?? []).length > 0 &&
      spec.serviceAccountTokenInSecrets === undefined
      ? [TOKENS_IN_ATTRIBUTES]
      : [];
  },
  columns: [
    nameColumn,
    column(
      'AttachRequired',
      'Whether volumes must be attached before they are mounted.',
      ({ spec }) => spec.attachRequired ?? true,
      { type: 'boolean' },
    ),
    column(
      'PodInfoOnMount',
      'Whether the driver receives Pod information on mount.',
      ({ spec }) => spec.podInfoOnMount ?? false,
      { type: 'boolean' },
    ),
    column(
      'StorageCapacity',
      "Whether the scheduler considers the driver's storage capacity.",
      ({ spec }) => spec.storageCapacity ?? false,
      { type: 'boolean' },
    ),
    column(
      'TokenRequests',
      'Audiences of the tokens that the driver receives.',
      ({ spec }) => spec.tokenRequests?.map(({ audience }) => audience).join(',') ?? '<unset>',
    ),
    column(
      'RequiresRepublish',
      'Whether the mount call is repeated periodically.',
      ({ spec }) => spec.requiresRepublish ?? false,
      { type: 'boolean' },
    ),
    column(
      'Modes',
      'Volume lifecycle modes that the driver supports.',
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
