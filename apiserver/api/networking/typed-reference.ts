import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { dns1123Subdomain, pathSegment } from '../../scheme/names.ts';

interface TypedReference {
  readonly apiGroup?: string | undefined | null;
  readonly kind?: string | undefined;
  readonly name?: string | undefined;
}

/** A reference to an object of any kind. Source: networking/validation validateIngressTypedLocalObjectReference. */
export function validateTypedReference(reference: TypedReference, field: string): readonly FieldError[] {
  const { apiGroup } = reference;
  const group = apiGroup === undefined || apiGroup === null ? [] : dns1123Subdomain(apiGroup);
  return [
    ...group.map((text) => fieldInvalid(`${field}.apiGroup`, apiGroup, text)),
    ...requiredSegment(reference.kind, `${field}.kind`),
    ...requiredSegment(reference.name, `${field}.name`),
  ];
}

/** Validates a required string that must be a valid URL path segment. */
export function requiredSegment(value: string | undefined, field: string): readonly FieldError[] {
  if (value === undefined || value === '') return [fieldRequired(field, '')];
  return pathSegment(value, false).map((text) => fieldInvalid(field, value, text));
}
