import { ApiError, badRequest, patchDoesNotFit, tooLarge } from '../errors.ts';
import { goText, goTypeOf } from '../scheme/go-values.ts';
import { isArray, isObject, type Json, type JsonObject, ownOf, setOwn } from '../scheme/json.ts';
import { type Schema, shapeOf } from '../scheme/schema.ts';
import { type Identity, orderElements, placesOf } from './element-order.ts';
import { PATCH_LIMITS } from './limits.ts';
import { withoutNulls } from './merge-patch.ts';

const DIRECTIVE = '$patch';
const RETAIN_KEYS = '$retainKeys';
const DELETE_FROM_LIST = '$deleteFromPrimitiveList';
const ELEMENT_ORDER = '$setElementOrder';

/**
 * Applies a strategic merge patch: objects merge, lists merge by the schema's merge keys or are replaced. Directives
 * count only where there is something to merge with; elsewhere they remain as unknown fields. Neither argument is
 * changed. Errors: ApiError 400, 413, 422 and, as kube-apiserver for most malformed patches, 500. Source: apimachinery
 * pkg/util/strategicpatch/patch.go.
 */
export const applyStrategicMerge = (original: JsonObject, patch: JsonObject, schema: Schema): JsonObject =>
  new Merge().objects(original, patch, schema);

/** A merged list, and the order on the server that `$setElementOrder` refers to. */
interface MergedList {
  readonly items: Json[];
  readonly server: readonly Json[];
}

class Merge {
  #visits = 0;

  objects(original: JsonObject, patch: JsonObject, schema: Schema): JsonObject {
    const directive = patch[DIRECTIVE];
    if (directive === 'replace') {
      const { [DIRECTIVE]: _, ...replacement } = patch;
      return replacement;
    }
    if (directive === 'delete') return {};
    if (directive !== undefined) throw badDirective(directive, patch);
    this.#visit(Object.keys(original).length);
    const result = retained(original, patch);
    const names = Object.keys(patch);
    const done = new Set([RETAIN_KEYS]);
    for (const name of names) {
      if (!name.startsWith(ELEMENT_ORDER)) continue;
      const order = patch[name] ?? null;
      if (!isArray(order)) throw notAList(order);
      const field = fieldOf(name, ELEMENT_ORDER, 'setElementOrder list');
      this.#orderedList(result, field, { patch: done.has(field) ? undefined : ownOf(patch, field), order, schema });
      done.add(name).add(field);
    }
    // Deletions come first, so that a value that is deleted and added ends up in the list.
    for (const name of names)
      if (name.startsWith(DELETE_FROM_LIST) && !done.has(name))
        this.#deleteFromList(result, fieldOf(name, DELETE_FROM_LIST, 'primitive list'), patch[name] ?? null);
    for (const name of names) {
      const value = patch[name];
      if (value !== undefined && !done.has(name) && !name.startsWith(DELETE_FROM_LIST))
        this.#field(result, name, value, schema);
    }
    return result;
  }

  #field(result: JsonObject, name: string, patch: Json, parent: Schema): void {
    const current = ownOf(result, name);
    let value: Json | undefined;
    if (isObject(current) && isObject(patch)) {
      const schema = propertyOf(parent, name);
      value = schema.patchStrategy === 'replace' ? patch : this.objects(current, patch, schema);
    } else if (isArray(current) && isArray(patch)) value = this.#lists(current, patch, propertyOf(parent, name)).items;
    else if (patch !== null) value = withoutDirectives(withoutNulls(patch));
    if (value === undefined) delete result[name];
    else setOwn(result, name, value);
  }

  #deleteFromList(result: JsonObject, field: string, values: Json): void {
    const current = ownOf(result, field);
    if (values === null) delete result[field];
    if (!isArray(current) || !isArray(values) || current.length === 0) return;
    this.#visit(current.length);
    itemType(current, values);
    const deleted = new Set(values);
    result[field] = current.filter((item) => !deleted.has(item));
  }

  #lists(original: readonly Json[], patch: Json[], schema: Schema): MergedList {
    const isMerged = schema.patchStrategy?.includes('merge') === true;
    if (!isMerged || original.length + patch.length === 0) return { items: patch, server: original };
    this.#visit(original.length);
    if (itemType(original, patch) === goTypeOf({})) return this.#keyedLists(original, patch as JsonObject[], schema);
    const union = [...new Set([...original, ...patch])];
    return { items: orderElements(union, identityOf(schema), { wanted: patch, server: original }), server: original };
  }

  #keyedLists(original: readonly Json[], patch: readonly JsonObject[], schema: Schema): MergedList {
    if (schema.patchMergeKey === undefined) throw malformed('cannot merge lists without merge key for struct');
    const identity = identityOf(schema);
    const deleted = new Set<Json>();
    const plain: JsonObject[] = [];
    let isReplaced = false;
    for (const item of patch) {
      const directive = item[DIRECTIVE];
      if (directive === undefined) plain.push(item);
      else if (directive === 'delete') deleted.add(identity(item));
      else if (directive === 'replace') isReplaced = true;
      else if (directive === 'merge') throw malformed('merging lists cannot yet be specified in the patch');
      else throw badDirective(directive, item);
    }
    if (isReplaced) return { items: orderElements(plain, identity, { wanted: [], server: plain }), server: original };
    const kept = original.filter((item) => !deleted.has(identity(item)));
    const merged = [...kept];
    const places = placesOf(kept, identity);
    for (const item of plain) {
      const place = places.get(identity(item));
      if (place === undefined) places.set(identity(item), merged.push(item) - 1);
      else merged[place] = this.objects(merged[place] as JsonObject, item, shapeOf(schema).items ?? {});
    }
    // Kubernetes edits the list in place, so new items that fill the places of deleted ones count as the server's.
    const server = merged.slice(0, original.length);
    return { items: orderElements(merged, identity, { wanted: plain, server: kept }), server };
  }

  #orderedList(
    result: JsonObject,
    field: string,
    given: { readonly patch: Json | undefined; readonly order: readonly Json[]; readonly schema: Schema },
  ): void {
    const current = ownOf(result, field);
    const { patch, order } = given;
    if (current !== undefined && !isArray(current)) throw notAList(current);
    if (patch !== undefined && !isArray(patch)) throw notAList(patch);
    const schema = propertyOf(given.schema, field);
    if (shapeOf(schema).type !== 'array') throw malformed('expected slice or array type, but got: struct');
    const identity = identityOf(schema);
    checkOrder(patch ?? [], order, identity);
    if (current === undefined && patch === undefined) return;
    this.#visit(current?.length ?? 0);
    const { items, server } =
      current !== undefined && patch !== undefined
        ? this.#lists(current, patch, schema)
        : { items: current ?? (withoutDirectives(patch ?? []) as Json[]), server: current ?? [] };
    itemType(current ?? [], patch ?? []);
    setOwn(result, field, orderElements(items, identity, { wanted: order, server }));
  }

  #visit(count: number): void {
    this.#visits += count;
    if (this.#visits > PATCH_LIMITS.maxMergeVisits)
      throw tooLarge('Request entity too large: the patch merges into the same items too often');
  }
}

/** Returns a shallow copy of the part of the original that `$retainKeys` keeps. */
function retained(original: JsonObject, patch: JsonObject): JsonObject {
  const names = patch[RETAIN_KEYS];
  if (names === undefined) return { ...original };
  const kept = new Set(isArray(names) ? names : []);
  const isSet = (name: string): boolean =>
    patch[name] !== null &&
    name !== RETAIN_KEYS &&
    !name.startsWith(DELETE_FROM_LIST) &&
    !name.startsWith(ELEMENT_ORDER);
  if (!isArray(names) || Object.keys(patch).some((name) => isSet(name) && !kept.has(name)))
    throw badRequest('invalid patch format of retainKeys');
  return Object.fromEntries(Object.entries(original).filter(([name]) => kept.has(name)));
}

/** Returns the field that a directive such as `$setElementOrder/ports` is about. */
function fieldOf(name: string, directive: string, what: string): string {
  if (name[directive.length] !== '/') throw badRequest(`invalid patch format of ${what}`);
  return name.slice(directive.length + 1);
}

function identityOf({ patchMergeKey: key }: Schema): Identity {
  if (key === undefined) return (item) => item;
  return (item) => {
    if (!isObject(item)) throw malformed(`expected a map[string]interface {}, but received a ${goTypeOf(item)}`);
    const value = item[key];
    if (value === undefined) throw malformed(`map: ${goText(item)} does not contain declared merge key: ${key}`);
    return value;
  };
}

/** Returns the one type that the items of both lists have. */
function itemType(original: readonly Json[], patch: readonly Json[]): string {
  const first = original.length > 0 ? original[0] : patch[0];
  if (first === undefined) throw malformed('no elements in any of the given slices');
  if (isArray(first)) throw patchDoesNotFit('lists of lists are not supported');
  const type = goTypeOf(first);
  if ([original, patch].every((list) => list.every((item) => goTypeOf(item) === type))) return type;
  throw malformed(`list element types are not identical: ${goText([[...original], [...patch]])}`);
}

/** The patch's own items must appear in `$setElementOrder`, in the same order. */
function checkOrder(patch: readonly Json[], order: readonly Json[], identity: Identity): void {
  if (order.length === 0) return;
  let next = 0;
  for (const item of patch) {
    const directive = isObject(item) ? item[DIRECTIVE] : undefined;
    if (directive === 'delete' || (directive !== undefined && next < order.length)) continue;
    while (next < order.length && identity(item) !== identity(order[next] as Json)) next++;
    if (next++ < order.length) continue;
    throw malformed(
      `The order in patch list:\n${goText([...patch])}\n doesn't match ${ELEMENT_ORDER} list:\n${goText([...order])}\n`,
    );
  }
}

/** Returns a new value of the patch without the objects that have a `$patch` directive; undefined when it is one. */
function withoutDirectives(value: Json): Json | undefined {
  if (isArray(value)) return value.map(withoutDirectives).filter((item) => item !== undefined);
  if (!isObject(value)) return value;
  if (value[DIRECTIVE] !== undefined) return undefined;
  const plain: JsonObject = {};
  for (const [name, inner] of Object.entries(value)) {
    const kept = inner === undefined ? undefined : withoutDirectives(inner);
    if (kept !== undefined) setOwn(plain, name, kept);
  }
  return plain;
}

/** Only the fields of structs have a merge strategy: nothing can be merged inside of a map's value or of raw JSON. */
function propertyOf(schema: Schema, name: string): Schema {
  const { properties = {}, additionalProperties, name: type = '' } = shapeOf(schema);
  const property = ownOf(properties, name);
  if (property !== undefined) return property;
  if (additionalProperties !== undefined)
    throw malformed('merging an object in json but data type is not struct, instead is: map');
  const struct = type.slice(type.lastIndexOf('.') + 1);
  throw malformed(`unable to find api field in struct ${struct} for the json field ${JSON.stringify(name)}`);
}

const malformed = (message: string): ApiError => new ApiError(500, '', message);
const notAList = (value: Json): ApiError =>
  malformed(`expected a []interface {}, but received a ${value === null ? '%!s(<nil>)' : goTypeOf(value)}`);
const badDirective = (directive: Json, patch: JsonObject): ApiError =>
  malformed(`unknown patch type: ${goText(directive)} in map: ${goText(patch)}`);
