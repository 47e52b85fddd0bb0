import { type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';

/** Validation of port numbers, port names and protocols. Source: apimachinery pkg/util/validation, core/validation. */

export const portNumber = (value: number | undefined, field: string): readonly FieldError[] =>
  value !== undefined && value >= 1 && value <= 65535
    ? []
    : [fieldInvalid(field, value ?? 0, 'must be between 1 and 65535, inclusive')];

/** A number, or the name of a container's port. */
export function portNumberOrName(value: number | string | undefined, field: string): readonly FieldError[] {
  if (typeof value !== 'string') return portNumber(value, field);
  return portNameFaults(value).map((text) => fieldInvalid(field, value, text));
}

/** Validates a port's name, which must have IANA's form. */
export function portNameFaults(name: string): readonly string[] {
  const faults: string[] = [];
  if (name.length > 15) faults.push('must be no more than 15 characters');
  if (!/^[-a-z0-9]+$/.test(name)) faults.push('must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)');
  if (!/[a-z]/.test(name)) faults.push('must contain at least one letter (a-z)');
  if (name.includes('--')) faults.push('must not contain consecutive hyphens');
  if (name.startsWith('-') || name.endsWith('-')) faults.push('must not begin or end with a hyphen');
  return faults;
}

/** The protocols that ports may have, in the order of messages. */
export const PROTOCOLS = ['SCTP', 'TCP', 'UDP'] as const;

export function protocol(value: string | undefined, field: string): readonly FieldError[] {
  if (value === undefined || value === '') return [fieldRequired(field, '')];
  return PROTOCOLS.some((known) => known === value) ? [] : [fieldNotSupported(field, value, PROTOCOLS)];
}
