import { NO_FIELDS } from '../apply/field-set.ts';
import { type ManagedKind, namedFields } from '../apply/managed-kind.ts';
import { setManagers, storedManagers } from '../apply/managers.ts';
import { managersAfterScale, managersOfScale } from '../apply/scale-managers.ts';
import type { Writer } from '../apply/track-update.ts';
import { sameJson } from '../patch/json-patch.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { copyJson } from '../scheme/defaults.ts';
import { isArray, isObject, type Json, type KubeObject } from '../scheme/json.ts';
import { fillUnset } from '../scheme/unset.ts';
import type { ResourceDefinition } from './definition.ts';
import { timestamp } from './object-meta.ts';
import type { WriteOptions } from './registry.ts';
import { toVersion } from './stored-form.ts';
import type { Subresource } from './subresource.ts';

/** Finds the definition of a resource in another version; undefined when it is not served. */
export type VersionLookup = (definition: ResourceDefinition, apiVersion: string) => ResourceDefinition | undefined;

/** Returns the field management rules for writes through one endpoint of a resource. */
export function managedKind(
  definition: ResourceDefinition,
  subresource: Subresource | undefined,
  versions: VersionLookup,
): ManagedKind {
  const written =
    subresource?.type === 'view' || subresource?.type === 'action'
      ? { ...subresource.kind, builtIn: true }
      : definition;
  const { schema, group, kind, builtIn } = written;
  const apiVersion = apiVersionOf(written);
  return {
    group,
    kind,
    apiVersion,
    schema,
    subresource: subresource?.name ?? '',
    reset: resetFields(definition, subresource),
    schemaChanges: !builtIn,
    empty: () => {
      const object: KubeObject = { apiVersion, kind };
      if (builtIn) fillUnset(object, schema);
      return object;
    },
    inVersion: (object, wanted) => {
      // The managers in a CRD's version stay while the CRD has it, even if it is not served.
      const other =
        wanted === apiVersion
          ? schema
          : (versions(definition, wanted)?.schema ?? (builtIn ? undefined : definition.versionSchemas?.get(wanted)));
      if (other === undefined || object.apiVersion === wanted) return other && { object, schema: other };
      // The object's apiVersion identifies its version.
      const from = versions(definition, object.apiVersion ?? '') ?? definition;
      return { object: toVersion(from, copyJson(object), wanted), schema: other };
    },
  };
}

const STATUS = namedFields('status');

const sets = new WeakMap<readonly string[], ManagedKind['reset']>();

function setOf(fields: readonly string[]): ManagedKind['reset'] {
  let set = sets.get(fields);
  if (set === undefined) sets.set(fields, (set = namedFields(...fields)));
  return set;
}

/** Returns the fields that an endpoint does not change. Source: the strategies' GetResetFields. */
function resetFields(definition: ResourceDefinition, subresource: Subresource | undefined): ManagedKind['reset'] {
  if (subresource?.type === 'part' && subresource.resetFields !== undefined) return setOf(subresource.resetFields);
  if (subresource === undefined && definition.strategy.resetFields !== undefined)
    return setOf(definition.strategy.resetFields);
  const hasStatus = subresource === undefined && definition.subresources.some(({ name }) => name === 'status');
  return hasStatus ? STATUS : NO_FIELDS;
}

/**
 * Returns the manager that a write is recorded for: the one that the client names, else its program. Source: handlers
 * managerOrUserAgent.
 */
export function writerOf({ fieldManager = '', context }: WriteOptions, nowMs: number): Writer {
  const manager = fieldManager || (context === undefined ? 'kube-apiserver' : programOf(context.userAgent));
  return { manager, time: timestamp(nowMs) };
}

const MAX_MANAGER_BYTES = 128;
/** Returns the text before the first slash, without unprintable characters. */
function programOf(userAgent: string): string {
  const slash = userAgent.indexOf('/');
  const first = slash < 0 ? userAgent : userAgent.slice(0, slash);
  if (first.length <= MAX_MANAGER_BYTES && /^[ -~]*$/.test(first)) return first;
  const program = first.replace(/\p{C}|(?! )\p{Z}/gu, '');
  let sizeBytes = 0;
  let kept = '';
  for (const character of program) {
    sizeBytes += Buffer.byteLength(character);
    if (sizeBytes > MAX_MANAGER_BYTES) break;
    kept += character;
  }
  return kept;
}

/**
 * An object as an endpoint presents it, with the managers of the presented fields, and the object that results from a
 * write there.
 */
export interface ManagedView {
  readonly read: (parent: KubeObject) => KubeObject;
  /** The managers of `body` are carried over. */
  readonly write: (parent: KubeObject, body: KubeObject) => KubeObject;
}

const WHOLE: ManagedView = { read: (parent) => parent, write: (_parent, body) => body };

export function managedView(definition: ResourceDefinition, subresource: Subresource | undefined): ManagedView {
  if (subresource?.type !== 'view') return WHOLE;
  const { view, replicasAt = 'spec.replicas' } = subresource;
  return {
    read: (parent) => {
      const scale = view.read(parent);
      setManagers(scale, managersOfScale(storedManagers(parent), replicasAt));
      return scale;
    },
    write: (parent, body) => {
      const next = view.write(parent, body);
      const managers = [storedManagers(parent), storedManagers(body)] as const;
      setManagers(next, managersAfterScale(...managers, replicasAt, apiVersionOf(definition)));
      return next;
    },
  };
}

/**
 * Reports whether an object is unchanged apart from its managers' timestamps. Source:
 * IgnoreManagedFieldsTimestampsTransformer.
 */
export function isUnchanged(next: KubeObject, old: KubeObject): boolean {
  const after = next.metadata?.managedFields;
  const before = old.metadata?.managedFields;
  if (!sameManagers(after, before)) return false;
  if (!sameJson(withoutManagers(next), withoutManagers(old))) return false;
  if (before !== undefined && next.metadata !== undefined) next.metadata.managedFields = before;
  return true;
}

function sameManagers(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (!isArray(a) || !isArray(b) || a.length !== b.length) return false;
  return a.every((entry, i) => entry === b[i] || sameJson(withoutTime(entry), withoutTime(b[i])));
}

const withoutTime = (entry: Json | undefined): Json | undefined => {
  if (!isObject(entry)) return entry;
  const { time: _, ...rest } = entry;
  return rest;
};

function withoutManagers(object: KubeObject): KubeObject {
  const { managedFields: _, ...metadata } = object.metadata ?? {};
  return { ...object, metadata };
}
