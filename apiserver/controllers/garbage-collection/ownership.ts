import { isObject, type Json, type JsonObject } from '../../scheme/json.ts';
import { findProperty } from '../../scheme/json-bytes.ts';
import { metadataSpan, metadataStart, metadataWithoutManagers } from '../../store/served-bytes.ts';

/** One entry of metadata.ownerReferences. */
export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  /** Whether this dependent blocks the foreground deletion of the owner. */
  readonly blocks: boolean;
}

export const ORPHAN_FINALIZER = 'orphan';
export const FOREGROUND_FINALIZER = 'foregroundDeletion';

/** The fields of an object that garbage collection needs. */
export interface Ownership {
  readonly uid: string;
  readonly owners: readonly OwnerReference[];
  /**
   * How a deletion in progress treats the dependents; `background` leaves them for later. Undefined if the object is
   * not being deleted.
   */
  readonly deletion: 'background' | 'foreground' | 'orphan' | undefined;
  readonly finalizers: readonly string[];
}

const NONE: readonly never[] = [];
/** The ends of `ownerReferences`, `deletionTimestamp` and `finalizers`: a search is fast if its first byte is rare. */
const OWNERS = Buffer.from('References":[');
const DELETION = ['letionTimestamp":"', 'zers":['].map((text) => Buffer.from(text));
/** In a larger object, finding the end of the metadata takes less time than searching the rest. */
const MAX_SEARCHED_BYTES = 32 * 1024;

/** Reads the metadata of an object in its served form. Of most objects, only the owner references are decoded. */
export function ownershipOf(served: Buffer): Ownership {
  const head = served.length > MAX_SEARCHED_BYTES ? served.subarray(0, metadataSpan(served).end) : served;
  if (!DELETION.some((field) => head.includes(field)))
    return { uid: servedUid(head), owners: servedOwners(head), deletion: undefined, finalizers: NONE };
  const metadata = JSON.parse(metadataWithoutManagers(served)) as JsonObject;
  const finalizers = textsOf(metadata['finalizers']);
  return {
    uid: textOf(metadata['uid']),
    owners: ownersOf(metadata),
    deletion: metadata['deletionTimestamp'] === undefined ? undefined : deletionBy(finalizers),
    finalizers,
  };
}

/** Returns the uid of an object in its served form. */
export function servedUid(served: Buffer): string {
  const span = findProperty(served, metadataStart(served), 'uid');
  return span === undefined ? '' : served.toString('latin1', span.start + 1, span.end - 1);
}

function servedOwners(served: Buffer): readonly OwnerReference[] {
  const span = served.includes(OWNERS) ? findProperty(served, metadataStart(served), 'ownerReferences') : undefined;
  if (span === undefined) return NONE;
  return ownersOf({ ownerReferences: JSON.parse(served.toString('utf8', span.start, span.end)) as Json });
}

function deletionBy(finalizers: readonly string[]): NonNullable<Ownership['deletion']> {
  if (finalizers.includes(ORPHAN_FINALIZER)) return 'orphan';
  return finalizers.includes(FOREGROUND_FINALIZER) ? 'foreground' : 'background';
}

/** Returns the owner references of decoded metadata. */
export function ownersOf(metadata: JsonObject): readonly OwnerReference[] {
  const references = metadata['ownerReferences'];
  if (!Array.isArray(references) || references.length === 0) return NONE;
  return references.filter(isObject).map((reference) => ({
    apiVersion: textOf(reference['apiVersion']),
    kind: textOf(reference['kind']),
    name: textOf(reference['name']),
    uid: textOf(reference['uid']),
    blocks: reference['blockOwnerDeletion'] === true,
  }));
}

const textOf = (value: Json | undefined): string => (typeof value === 'string' ? value : '');
const textsOf = (value: Json | undefined): readonly string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : NONE;
