import type { FieldError } from '../errors.ts';
import { embeddedErrors } from '../scheme/embedded.ts';
import type { KubeObject } from '../scheme/json.ts';
import { duplicateErrors } from '../scheme/list-types.ts';
import type { Steps } from '../scheme/steps.ts';
import { valueErrors } from '../scheme/validate.ts';
import { below, NO_FIELD } from '../scheme/value-rules.ts';
import type { ResourceDefinition } from './definition.ts';

/** The write that is validated. */
interface Write {
  readonly old?: KubeObject;
  /** The write goes through `/status`, so the rest of the object may be invalid. */
  readonly isStatus?: boolean;
  /** The errors that the strategy or subresource has found. */
  readonly own: readonly FieldError[];
  readonly warn?: ((text: string) => void) | undefined;
}

/**
 * Returns the errors of a custom resource beyond its metadata, in kube-apiserver's order. Source: apiextensions
 * registry/customresource.
 */
export function* customErrors(
  { schema, strategy, wording }: ResourceDefinition,
  object: KubeObject,
  { old, isStatus = false, own, warn }: Write,
): Steps<readonly FieldError[]> {
  const status = schema.properties?.['status'];
  const statusErrors = (): readonly FieldError[] =>
    status === undefined || object['status'] === undefined
      ? []
      : valueErrors(object['status'], status, old?.['status'], wording).map((error) => below('status', error));
  yield;
  const ofValues = isStatus ? statusErrors() : valueErrors(object, schema, old, wording);
  yield;
  const errors = [
    ...ofValues,
    ...own,
    ...(isStatus ? [] : embeddedErrors(object, schema)),
    ...duplicateErrors(object, schema, old),
  ];
  if (strategy.rules === undefined) return errors;
  return errors.concat(
    errors.some(({ type }) => BLOCKING.includes(type)) ? UNCHECKED : yield* strategy.rules(object, old, warn),
  );
}

/** Errors after which CEL rules could not rely on the schema. */
const BLOCKING: readonly string[] = [
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
];

const UNCHECKED: FieldError = {
  type: 'FieldValueInvalid',
  field: NO_FIELD,
  message:
    'Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation',
};
