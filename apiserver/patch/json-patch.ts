import { badRequest, patchDoesNotFit, tooLarge } from '../errors.ts';
import { copyJson } from '../scheme/defaults.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isArray, isObject, type Json, ownOf, setOwn } from '../scheme/json.ts';
import { PATCH_LIMITS } from './limits.ts';

interface Operation {
  readonly op: string;
  readonly path: readonly string[];
  readonly from: readonly string[];
  readonly value: Json | undefined;
}

/**
 * Applies a JSON patch (RFC 6902) to a private copy of `document`. Errors: ApiError 400 for a malformed patch, 413 for
 * too many operations, 422 when an operation (or a `test`) does not fit.
 */
export function applyJsonPatch(document: Json, patch: Json): Json {
  const operations = readOperations(patch);
  const root: { value: Json } = { value: copyJson(document) };
  let copiedBytes = 0;
  for (const operation of operations) {
    if (operation.op === 'copy') {
      copiedBytes += writeJson(find(root.value, operation.from, 'copy')).length;
      if (copiedBytes > PATCH_LIMITS.maxCopyBytes) throw patchDoesNotFit('the sum of copied bytes is too large');
    }
    applyOperation(root, operation);
  }
  return root.value;
}

function readOperations(patch: Json): readonly Operation[] {
  if (!isArray(patch)) throw badRequest('json: cannot unmarshal object into Go value of type jsonpatch.Patch');
  if (patch.length > PATCH_LIMITS.maxJsonPatchOperations) {
    throw tooLarge(
      `Request entity too large: The allowed maximum operations in a JSON patch is ${PATCH_LIMITS.maxJsonPatchOperations}, got ${patch.length}`,
    );
  }
  return patch.map((operation) => {
    if (!isObject(operation)) throw badRequest('json: a JSON patch operation must be an object');
    return {
      op: String(operation['op']),
      path: pointer(operation['path']),
      from: operation['from'] === undefined ? [] : pointer(operation['from']),
      value: operation['value'],
    };
  });
}

function pointer(text: Json | undefined): readonly string[] {
  if (typeof text !== 'string') throw patchDoesNotFit('missing path');
  if (text === '') return [];
  if (!text.startsWith('/')) throw patchDoesNotFit(`path ${JSON.stringify(text)} does not start with /`);
  return text
    .slice(1)
    .split('/')
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));
}

function applyOperation(root: { value: Json }, { op, path, from, value }: Operation): void {
  switch (op) {
    case 'add':
      add(root, path, required(value, 'add'));
      return;
    case 'replace':
      find(root.value, path, 'replace');
      put(root, path, required(value, 'replace'));
      return;
    case 'remove':
      remove(root, path);
      return;
    case 'move': {
      const moved = find(root.value, from, 'move');
      if (path.length > from.length && from.every((part, i) => path[i] === part)) {
        throw patchDoesNotFit('a value cannot be moved into itself');
      }
      remove(root, from);
      add(root, path, moved);
      return;
    }
    case 'copy':
      add(root, path, copyJson(find(root.value, from, 'copy')));
      return;
    case 'test':
      if (!sameJson(lookup(root.value, path) ?? null, value ?? null)) {
        throw patchDoesNotFit(`testing value /${path.join('/')} failed: test failed`);
      }
      return;
    default:
      throw patchDoesNotFit(`Unexpected kind: ${op}`);
  }
}

const required = (value: Json | undefined, op: string): Json => {
  if (value === undefined) throw patchDoesNotFit(`${op} operation without a value`);
  return copyJson(value);
};

function lookup(document: Json, path: readonly string[]): Json | undefined {
  let current: Json | undefined = document;
  for (const part of path) {
    if (isArray(current)) current = current[index(part, current.length - 1)];
    else if (isObject(current)) current = ownOf(current, part);
    else return undefined;
  }
  return current;
}

function find(document: Json, path: readonly string[], op: string): Json {
  const found = lookup(document, path);
  if (found === undefined)
    throw patchDoesNotFit(`${op} operation does not apply: doc is missing key: ${pathText(path)}: missing value`);
  return found;
}

const pathText = (path: readonly string[]): string =>
  path.map((part) => `/${part.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');

/** The container of the last part of a path. */
function parentOf(root: { value: Json }, path: readonly string[], op: string): Json {
  const parent = lookup(root.value, path.slice(0, -1));
  if (parent === undefined || parent === null)
    throw patchDoesNotFit(`${op} operation does not apply: doc is missing path: "${pathText(path)}": missing value`);
  return parent;
}

function add(root: { value: Json }, path: readonly string[], value: Json): void {
  if (path.length === 0) {
    root.value = value;
    return;
  }
  const parent = parentOf(root, path, 'add');
  const last = path.at(-1) as string;
  if (isArray(parent)) parent.splice(last === '-' ? parent.length : index(last, parent.length), 0, value);
  else if (isObject(parent)) setOwn(parent, last, value);
  else throw patchDoesNotFit(`add operation does not apply: doc is missing path: "${pathText(path)}": missing value`);
}

function put(root: { value: Json }, path: readonly string[], value: Json): void {
  if (path.length === 0) {
    root.value = value;
    return;
  }
  const parent = parentOf(root, path, 'replace');
  const last = path.at(-1) as string;
  if (isArray(parent)) parent[index(last, parent.length - 1)] = value;
  else if (isObject(parent)) setOwn(parent, last, value);
}

function remove(root: { value: Json }, path: readonly string[]): void {
  if (path.length === 0) throw patchDoesNotFit('remove operation does not apply: the whole document cannot be removed');
  find(root.value, path, 'remove');
  const parent = parentOf(root, path, 'remove');
  const last = path.at(-1) as string;
  if (isArray(parent)) parent.splice(index(last, parent.length - 1), 1);
  else if (isObject(parent)) delete parent[last];
}

function index(part: string, highest: number): number {
  // Negative indices count from the end, as in the library that the real server uses.
  if (!/^(0|-?[1-9]\d*)$/.test(part)) throw patchDoesNotFit(`${JSON.stringify(part)} is not an index of an array`);
  const position = Number(part) < 0 ? highest + 1 + Number(part) : Number(part);
  if (position < 0 || position > highest)
    throw patchDoesNotFit(`Unable to access invalid index: ${part}: invalid index referenced`);
  return position;
}

/** Equality of JSON values; the order of properties does not count. */
export function sameJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (isArray(a)) return isArray(b) && a.length === b.length && a.every((item, i) => sameJson(item, b[i]));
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
