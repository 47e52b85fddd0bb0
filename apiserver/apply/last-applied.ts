import { readJson, sortedJson } from '../scheme/exact-json.ts';
import { isObject, type KubeObject } from '../scheme/json.ts';
import { patchFaults } from './check-patch.ts';
import { compare } from './compare.ts';
import { difference, type FieldSet, NO_FIELDS } from './field-set.ts';
import { fieldsOf } from './fields-of.ts';
import type { ManagedKind } from './managed-kind.ts';

/** The annotation in which client-side `kubectl apply` stores the applied configuration. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** Source: apimachinery validation TotalAnnotationSizeLimitB. */
const MAX_ANNOTATION_BYTES = 256 * 1024;

/**
 * Returns the fields that client-side apply set and no other manager has changed since: server-side apply by kubectl
 * may take them without a conflict. Source: managedfields lastAppliedManager.
 */
export function allowedByLastApplied(kind: ManagedKind, live: KubeObject): FieldSet {
  const applied = parsed(live.metadata?.annotations?.[LAST_APPLIED] ?? '');
  if (applied === undefined || applied.apiVersion !== kind.apiVersion) return NO_FIELDS;
  if (patchFaults(kind.schema, applied).length > 0) return NO_FIELDS;
  const { removed, modified, added } = compare(kind.schema, applied, live);
  return [modified, added, removed].reduce(
    (left, changed) => difference(left, changed),
    fieldsOf(kind.schema, applied),
  );
}

function parsed(text: string): KubeObject | undefined {
  if (text === '') return undefined;
  try {
    const value = readJson(text);
    return isObject(value) ? value : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Keeps the annotation as client-side apply would write it, so that one can go back to it. Changes `object`. */
export function refreshLastApplied(object: KubeObject, patch: KubeObject): void {
  const before = object.metadata?.annotations ?? {};
  if (!before[LAST_APPLIED]) return;
  const { annotations = {}, ...metadata } = patch.metadata ?? {};
  const { [LAST_APPLIED]: _, ...kept } = annotations;
  const hasKept = Object.keys(kept).length > 0;
  const stated: KubeObject = { ...patch, metadata: { ...metadata, ...(hasKept ? { annotations: kept } : {}) } };
  const all: Record<string, string> = { ...before, [LAST_APPLIED]: `${sortedJson(stated)}\n` };
  const sizeBytes = Object.entries(all).reduce((sum, [key, value]) => sum + byteLength(key) + byteLength(value), 0);
  if (sizeBytes > MAX_ANNOTATION_BYTES) delete all[LAST_APPLIED];
  object.metadata = { ...object.metadata, annotations: all };
}

const byteLength = (text: string): number => Buffer.byteLength(text);
