import type { FieldError } from '../../../errors.ts';

/** Errors for values that an earlier release, or one with more feature gates, accepted. */
const RATCHETED_FIELDS = [
  /\[controller\.kubernetes\.io\/pod-deletion-cost\]$/,
  /spec\.(affinity\..*|selector\.)matchExpressions\[\d+\]\.values\[\d+\]$/,
  /spec\.topologySpreadConstraints\[\d+\](\.labelSelector|\[)/,
  /spec\.tolerations\[\d+\]\.operator$/,
  /spec\.volumes\[\d+\]\.(projected\.path|image\.reference)$/,
  /\.(seccompProfile\.type|podCertificate\.keyType)$/,
  /spec\.securityContext\.(seLinuxChangePolicy|sysctls\[\d+\]\.name)$/,
];

const isRatcheted = (error: FieldError): boolean =>
  error.isRatcheted ?? RATCHETED_FIELDS.some((pattern) => pattern.test(error.field));

const keyOf = ({ field, message }: FieldError): string => `${field.replace(/\[\d+\]/g, '')}: ${message}`;

type ValidateUpdate<T> = (next: T, old: T) => readonly FieldError[];

/**
 * Wraps the validation of an update so that a stored Pod or template with such a value can still be changed and
 * finalized. Source: Kubernetes api/pod GetValidationOptionsFromPodSpecAndMeta.
 */
export const ratcheting =
  <T>(validate: ValidateUpdate<T>): ValidateUpdate<T> =>
  (next, old) => {
    const errors = validate(next, old);
    if (!errors.some(isRatcheted)) return errors;
    const stored = new Set(validate(old, old).filter(isRatcheted).map(keyOf));
    return errors.filter((error) => !stored.has(keyOf(error)));
  };
