import { badRequest, patchDoesNotFit, tooLarge } from '../errors.ts';
import { copyJson } from '../scheme/defaults.ts';
import { copyNotes } from '../scheme/empty-lists.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isArray, isObject, type Json, type JsonObject, jsonTypeOf, ownOf, setOwn } from '../scheme/json.ts';
import { SCHEME_LIMITS } from '../scheme/limits.ts';
import { countValues, TooManyValues } from '../scheme/value-count.ts';
import { PATCH_LIMITS } from './limits.ts';

/**
 * Applies a JSON patch in the dialect of evanphx/json-patch v4, which Kubernetes uses. Unlike RFC 6902, it takes an
 * absent member or `value` for null (so `replace` sets a member that is not set), and counts negative indices from the
 * end. `document` is not changed, and the result may share the parts that stay in their place. Errors: ApiError 400 for
 * a malformed patch, 413 for too many operations, 422 when an operation fails.
 */
export function applyJsonPatch(document: Json, patch: Json): Json {
  const operations = readOperations(patch);
  // A moved value is decoded in place for its new field, so it must not be shared.
  const patched = new PatchedDocument(operations.some(({ op }) => op === 'move') ? copyJson(document) : document);
  for (const operation of operations) patched.apply(operation);
  checkDepth(patched.root, document);
  return patched.root;
}

/** The names and indices of a JSON pointer. Text before the first slash is ignored, and steps far below any value. */
export const pointerSteps = (pointer: string): string[] =>
  pointer
    .split('/', SCHEME_LIMITS.maxDepth + 3)
    .slice(1)
    .map((step) => (step.includes('~') ? step.split('~1').join('/').split('~0').join('~') : step));

function readOperations(patch: Json): readonly JsonObject[] {
  if (patch === null) return [];
  const mismatch = (value: Json, type: string): Error =>
    badRequest(`json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type jsonpatch.${type}`);
  if (!isArray(patch)) throw mismatch(patch, 'Patch');
  const operations = patch.map((operation) => {
    if (operation !== null && !isObject(operation)) throw mismatch(operation, 'Operation');
    return operation ?? {};
  });
  const { maxJsonPatchOperations: most } = PATCH_LIMITS;
  if (operations.length <= most) return operations;
  throw tooLarge(
    `Request entity too large: The allowed maximum operations in a JSON patch is ${most}, got ${operations.length}`,
  );
}

/** A member of an object or an item of a list, which need not exist. */
interface Place {
  readonly parent: JsonObject | Json[];
  readonly key: string;
}

class PatchedDocument {
  root: Json;
  #copiedBytes = 0;
  #copiedValues = 0;
  #shiftedItems = 0;
  /** The objects and lists that may be changed. */
  readonly #copies = new Set<Json | undefined>();

  constructor(document: Json) {
    this.root = this.#writable(document);
  }

  apply(operation: JsonObject): void {
    const { op, value = null } = operation;
    const place = (field: 'path' | 'from'): Place => this.#placeOf(operation, field);
    switch (op) {
      case 'add':
        this.#add(place('path'), copyJson(value));
        return;
      case 'remove':
        this.#remove(place('path'));
        return;
      case 'replace':
        if (operation['path'] !== '') replace(place('path'), copyJson(value));
        else if (typeof value === 'object') this.root = copyJson(value);
        else throw patchDoesNotFit('replace operation value must be object or array');
        return;
      case 'move': {
        const moved = this.#remove(place('from'));
        this.#add(place('path'), moved);
        return;
      }
      case 'copy':
        this.#add(place('path'), this.#copy(valueAt(place('from'))));
        return;
      case 'test':
        if (sameJson(value, operation['path'] === '' ? this.root : valueAt(place('path')))) return;
        throw patchDoesNotFit(`testing value ${operation['path']} failed: test failed`).tagged('patch-test-failed');
      default:
        throw patchDoesNotFit(`Unexpected kind: ${typeof op === 'string' ? op : 'unknown'}`);
    }
  }

  #placeOf(operation: JsonObject, field: 'path' | 'from'): Place {
    const { op, [field]: pointer } = operation;
    if (typeof pointer !== 'string') throw patchDoesNotFit(`${op} operation failed to decode ${field}: missing value`);
    const steps = pointerSteps(pointer);
    const key = steps.length > SCHEME_LIMITS.maxDepth + 1 ? undefined : steps.pop();
    let parent: Json | undefined = this.root;
    for (const step of steps) parent = this.#enter(parent, step);
    if (key !== undefined && (isArray(parent) || isObject(parent))) return { parent, key };
    const shown = op === 'add' || op === 'remove' ? `"${pointer}"` : pointer;
    throw patchDoesNotFit(`${op} operation does not apply: doc is missing path: ${shown}: missing value`);
  }

  /** Replaces a member or item by a value that may be changed, and returns that. Returns undefined if there is none. */
  #enter(parent: Json | undefined, key: string): Json | undefined {
    if (!isArray(parent) && !isObject(parent)) return undefined;
    const found = isArray(parent) ? parent[indexOf(key, parent.length) ?? -1] : ownOf(parent, key);
    if (found === undefined) return undefined;
    const writable = this.#writable(found);
    replace({ parent, key }, writable);
    return writable;
  }

  /** Copies an object or list once, without its contents. */
  #writable(value: Json): Json {
    if (typeof value !== 'object' || value === null || this.#copies.has(value)) return value;
    const copy = isArray(value) ? [...value] : { ...value };
    if (isObject(value) && isObject(copy)) copyNotes(value, copy);
    this.#copies.add(copy);
    return copy;
  }

  #add({ parent, key }: Place, value: Json): void {
    if (!isArray(parent)) setOwn(parent, key, value);
    else if (key === '-') parent.push(value);
    else parent.splice(this.#shift(parent, checkedIndex(key, parent.length + 1)), 0, value);
  }

  #remove(place: Place): Json {
    const { parent, key } = place;
    const value = valueAt(place);
    if (isArray(parent)) parent.splice(this.#shift(parent, checkedIndex(key, parent.length)), 1);
    else if (ownOf(parent, key) !== undefined) delete parent[key];
    else throw patchDoesNotFit(`Unable to remove nonexistent key: ${key}: missing value`);
    return value;
  }

  /** Counts the items behind `index`, which have to move, and returns `index`. */
  #shift(list: readonly Json[], index: number): number {
    this.#shiftedItems += list.length - index;
    if (this.#shiftedItems <= PATCH_LIMITS.maxShiftedItems) return index;
    throw tooLarge('Request entity too large: the JSON patch has too many operations on long lists');
  }

  #copy(value: Json): Json {
    checkDepth(value);
    this.#copiedValues += countValues(value);
    if (this.#copiedValues > PATCH_LIMITS.maxCopiedValues) throw new TooManyValues(PATCH_LIMITS.maxCopiedValues);
    this.#copiedBytes += Buffer.byteLength(writeJson(value));
    if (this.#copiedBytes <= PATCH_LIMITS.maxCopyBytes) return copyJson(value);
    throw patchDoesNotFit('the sum of copied bytes is too large');
  }
}

const valueAt = ({ parent, key }: Place): Json =>
  (isArray(parent) ? parent[checkedIndex(key, parent.length)] : ownOf(parent, key)) ?? null;

function replace({ parent, key }: Place, value: Json): void {
  if (isArray(parent)) parent[checkedIndex(key, parent.length)] = value;
  else setOwn(parent, key, value);
}

/** Returns the index that a step names among `count` places, or undefined. */
function indexOf(step: string, count: number): number | undefined {
  if (!/^[+-]?\d+$/.test(step)) return undefined;
  const index = Number(step) < 0 ? count + Number(step) : Number(step);
  return index >= 0 && index < count ? index : undefined;
}

function checkedIndex(step: string, count: number): number {
  const index = indexOf(step, count);
  if (index === undefined) throw patchDoesNotFit(`Unable to access invalid index: ${step}: invalid index referenced`);
  return index;
}

/**
 * Operations can nest values deeper than a body may, and all code that walks objects relies on that bound. The parts
 * that a value shares with `checked` are skipped.
 */
function checkDepth(value: Json | undefined, checked?: Json, depth = 1): void {
  if (typeof value !== 'object' || value === null || value === checked) return;
  if (depth > SCHEME_LIMITS.maxDepth) throw patchDoesNotFit('exceeded max depth');
  if (isArray(value))
    for (let i = 0; i < value.length; i++) checkDepth(value[i], isArray(checked) ? checked[i] : undefined, depth + 1);
  else
    for (const name in value) checkDepth(value[name], isObject(checked) ? ownOf(checked, name) : undefined, depth + 1);
}

/** Reports whether two JSON values are equal, ignoring property order. */
export function sameJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (isArray(a)) {
    if (!isArray(b) || a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (!sameJson(a[i], b[i])) return false;
    return true;
  }
  if (!isObject(a) || !isObject(b)) return false;
  let more = 0;
  for (const name in a) {
    const value = a[name];
    if (value === undefined) continue;
    if (!Object.hasOwn(b, name) || !sameJson(value, b[name])) return false;
    more++;
  }
  for (const name in b) if (b[name] !== undefined) more--;
  return more === 0;
}
