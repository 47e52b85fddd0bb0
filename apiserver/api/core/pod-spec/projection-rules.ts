import { type FieldError, fieldForbidden, fieldInvalid, fieldRequired } from '../../../errors.ts';
import { requiredText } from '../volume-source-rules.ts';
import { validatePodCertificate, validateTrustBundle } from './certificate-rules.ts';
import { validateFieldRef, validateResourceRef } from './env-rules.ts';
import type { KeyToPath } from './field-selectors.ts';
import type { DownwardAPIVolumeFile, ServiceAccountTokenProjection, VolumeProjection } from './projections.ts';
import { type Errors, fileMode, filePath, unixId } from './text-rules.ts';
import type { DownwardAPIVolumeSource, ProjectedVolumeSource } from './volumes.ts';

/**
 * Validation of volumes whose files come from the API. Source: Kubernetes apis/core/validation
 * validateProjectionSources.
 */

export const validateItems = (items: readonly KeyToPath[], field: string): Errors =>
  items.flatMap(({ key, path, mode, user }, i) => [
    ...requiredText(key, `${field}[${i}].key`),
    ...requiredText(path, `${field}[${i}].path`),
    ...filePath(path, `${field}[${i}].path`),
    ...fileMode(mode, `${field}[${i}].mode`),
    ...unixId(user, `${field}[${i}].user`),
  ]);

const FILE_FIELDS = ['metadata.annotations', 'metadata.labels', 'metadata.name', 'metadata.namespace', 'metadata.uid'];

export const validateDownwardApi = (
  { defaultMode, defaultUser, items = [] }: DownwardAPIVolumeSource,
  field: string,
): Errors => [
  ...fileMode(defaultMode, `${field}.defaultMode`),
  ...unixId(defaultUser, `${field}.defaultUser`),
  ...items.flatMap((file) => validateFile(file, field)),
];

function validateFile({ path, fieldRef, resourceFieldRef, mode, user }: DownwardAPIVolumeFile, field: string): Errors {
  const errors: FieldError[] = [...requiredText(path, `${field}.path`), ...filePath(path, `${field}.path`)];
  if (fieldRef !== undefined) {
    errors.push(...validateFieldRef(fieldRef, FILE_FIELDS, `${field}.fieldRef`));
    if (resourceFieldRef !== undefined)
      errors.push(fieldInvalid(field, 'resource', 'fieldRef and resourceFieldRef can not be specified simultaneously'));
  } else if (resourceFieldRef !== undefined)
    errors.push(...validateResourceRef(resourceFieldRef, `${field}.resourceFieldRef`, { inVolume: true }));
  else errors.push(fieldRequired(field, 'one of fieldRef and resourceFieldRef is required'));
  return [...errors, ...fileMode(mode, `${field}.mode`), ...unixId(user, `${field}.user`)];
}

/** Validates a projected volume, in which no two files may have the same path. */
export function validateProjected({ defaultMode, defaultUser, sources }: ProjectedVolumeSource, field: string): Errors {
  const paths = new Set<string>();
  const once = (path: string, shown: string): Errors => {
    if (path === '') return [];
    if (paths.has(path)) return [fieldInvalid(field, shown, 'conflicting duplicate paths')];
    paths.add(path);
    return [];
  };
  return [
    ...fileMode(defaultMode, `${field}.defaultMode`),
    ...unixId(defaultUser, `${field}.defaultUser`),
    ...(sources ?? []).flatMap((source, i) =>
      validateProjection(source, { field, place: `${field}.sources[${i}]`, once }),
    ),
  ];
}

/** The volume that a source is validated for. */
interface ProjectionContext {
  /** The field path of the volume. */
  readonly field: string;
  /** The field path of the source within the volume. */
  readonly place: string;
  /** The errors when the path is already in use; `shown`: the path as the message shows it. */
  readonly once: (path: string, shown: string) => Errors;
}

function validateProjection(source: VolumeProjection, context: ProjectionContext): Errors {
  const { secret, configMap, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } = source;
  const { field, place, once } = context;
  const named = (one: typeof secret, kind: string): Errors =>
    one === undefined
      ? []
      : [
          ...requiredText(one.name, `${place}.${kind}.name`),
          ...(one.items ?? []).flatMap((item, i) => [
            ...validateItems([item], '').map((error) => ({
              ...error,
              field: error.field.replace('[0]', `${place}.${kind}.items[${i}]`),
            })),
            ...once(item.path, one.name ?? ''),
          ]),
        ];
  const claim = (path: string): Errors => once(path, path);
  const kinds = Object.values(source).filter((one) => one !== undefined).length;
  return [
    ...named(secret, 'secret'),
    ...named(configMap, 'configMap'),
    ...(downwardAPI?.items ?? []).flatMap((file) => [
      ...validateFile(file, `${place}.downwardAPI`),
      ...claim(file.path),
    ]),
    ...(serviceAccountToken === undefined
      ? []
      : validateToken(serviceAccountToken, field, `${place}.serviceAccountToken`)),
    ...(clusterTrustBundle ? validateTrustBundle(clusterTrustBundle, `${place}.clusterTrustBundle`, claim) : []),
    ...(podCertificate ? validatePodCertificate(podCertificate, `${place}.podCertificate`, claim) : []),
    ...Object.entries({ serviceAccountToken, clusterTrustBundle, podCertificate }).flatMap(([kind, one]) =>
      unixId(one?.user, `${place}.${kind}.user`),
    ),
    ...(kinds > 1 ? [fieldForbidden(place, 'may not specify more than 1 volume type per source')] : []),
  ];
}

const MIN_TOKEN_SECONDS = 600;
const MAX_TOKEN_SECONDS = 2 ** 32;

function validateToken(
  { expirationSeconds = 0, path }: ServiceAccountTokenProjection,
  volume: string,
  field: string,
): Errors {
  const errors: FieldError[] = [];
  const refuse = (why: string): void => {
    errors.push(fieldInvalid(`${field}.expirationSeconds`, expirationSeconds, why));
  };
  if (expirationSeconds < MIN_TOKEN_SECONDS) refuse('may not specify a duration less than 10 minutes');
  if (expirationSeconds > MAX_TOKEN_SECONDS) refuse('may not specify a duration larger than 2^32 seconds');
  // kube-apiserver names the volume here, not the source.
  return [...errors, ...(path === '' ? [fieldRequired(`${volume}.path`, '')] : filePath(path, `${volume}.path`))];
}
