import type { KubeObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { difference, type FieldSet, fieldSet } from './field-set.ts';
import { fieldElement } from './path-element.ts';

/** The facts about a kind, and about the endpoint that writes it, that are needed to manage its fields. */
export interface ManagedKind {
  readonly group: string;
  readonly kind: string;
  readonly apiVersion: string;
  readonly schema: Schema;
  /** '' is the main resource. */
  readonly subresource: string;
  /** The fields that this endpoint does not change, so that its writers do not own them. */
  readonly reset: FieldSet;
  /** Returns an object with no fields set. */
  readonly empty: () => KubeObject;
  /** The schema may have changed since managers were recorded (custom resources). */
  readonly schemaChanges: boolean;
  /**
   * Converts the object to another version, and returns that version's schema. Returns undefined if it no longer
   * exists.
   */
  readonly inVersion: (object: KubeObject, apiVersion: string) => VersionedObject | undefined;
}

export interface VersionedObject {
  readonly object: KubeObject;
  readonly schema: Schema;
}

/** Returns a set of top-level fields and parts of them: `spec`, `metadata.labels`. */
export const namedFields = (...fields: readonly string[]): FieldSet =>
  fieldSet(...fields.map((field) => field.split('.').map(fieldElement)));

/** The fields that no manager owns. Source: managedfields stripMetaManager. */
const UNMANAGED_FIELDS = namedFields(
  'apiVersion',
  'kind',
  'metadata',
  ...['name', 'namespace', 'creationTimestamp', 'selfLink', 'uid', 'clusterName', 'generation', 'managedFields'].map(
    (field) => `metadata.${field}`,
  ),
  'metadata.resourceVersion',
);

export const withoutUnmanagedFields = (fields: FieldSet): FieldSet => difference(fields, UNMANAGED_FIELDS);
