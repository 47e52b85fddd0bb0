import { type FieldError, fieldInvalid } from '../../../errors.ts';
import { dns1123Label, dns1123Subdomain, qualifiedName } from '../../../scheme/names.ts';
import { noBacksteps } from '../volume-source-rules.ts';

/** Validation of the strings in a Pod's spec. Source: apimachinery pkg/util/validation and apis/core/validation. */

export type Errors = readonly FieldError[];

const fieldValidator =
  (validator: (value: string) => readonly string[]) =>
  (value: string, field: string): Errors =>
    validator(value).map((why) => fieldInvalid(field, value, why));

export const label = fieldValidator(dns1123Label);
export const subdomain = fieldValidator(dns1123Subdomain);
export const qualified = fieldValidator(qualifiedName);

/** Validates a relative path that must not leave its base directory. */
export const descendingPath = (path: string, field: string): Errors => [
  ...(path.startsWith('/') ? [fieldInvalid(field, path, 'must be a relative path')] : []),
  ...noBacksteps(path, field),
];

/** As `descendingPath`; names with two dots at the beginning belong to the kubelet. */
export const filePath = (path: string, field: string): Errors => [
  ...descendingPath(path, field),
  ...(path.startsWith('..') && !path.startsWith('../') ? [fieldInvalid(field, path, "must not start with '..'")] : []),
];

export const fileMode = (mode: number | undefined, field: string): Errors =>
  mode !== undefined && (mode > 0o777 || mode < 0)
    ? [fieldInvalid(field, mode, 'must be a number between 0 and 0777 (octal), both inclusive')]
    : [];

const ENV_NAME = "a valid environment variable name must consist only of printable ASCII characters other than '='";

/** Validates the name or the prefix of an environment variable. */
export function envName(name: string, field: string): Errors {
  if (name === '') return [fieldInvalid(field, name, 'environment variable name must be non-empty')];
  return /^[ -<>-~]+$/.test(name) ? [] : [fieldInvalid(field, name, ENV_NAME)];
}

/** Validates a user or group ID. */
export const unixId = (id: number | undefined, field: string): Errors =>
  id === undefined || (id >= 0 && id <= 2147483647)
    ? []
    : [fieldInvalid(field, id, 'must be between 0 and 2147483647, inclusive')];
