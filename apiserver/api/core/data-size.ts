/** The data of ConfigMaps and Secrets. */

/** Maximum size of the data in one ConfigMap or Secret. Source: Kubernetes MaxSecretSize. */
export const MAX_DATA_BYTES = 1024 * 1024;

/** The error message for a change to immutable data. */
export const FROZEN = 'field is immutable when `immutable` is set';

/** The number of keys. */
export const sizeOf = (data: object | undefined): number => Object.keys(data ?? {}).length;

export const textBytes = (value: string): number => Buffer.byteLength(value);

/** Returns the decoded length of a base64 string. */
export function base64Bytes(value: string): number {
  const padding = value.endsWith('==') ? 2 : value.endsWith('=') ? 1 : 0;
  return (value.length / 4) * 3 - padding;
}
