import type { Clock } from '../../io/interfaces.ts';
import type { CachedObject } from '../cache/types.ts';
import { wholeBytes } from '../cache/whole-objects.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { bytesInVersion, isCachedVersion, objectInVersion } from '../registry/stored-form.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { readJson, writeJson } from '../scheme/exact-json.ts';
import type { Json, JsonObject, KubeObject } from '../scheme/json.ts';
import { FROM_STORE, parseWithFieldSets } from '../scheme/shared-field-sets.ts';
import { bodyStart } from '../store/served-bytes.ts';
import type { FormCache } from './form-cache.ts';
import type { OutputForm } from './negotiation.ts';
import {
  type IncludeObject,
  type MetaVersion,
  partialMetadata,
  printRow,
  type RowTemplate,
  rowTemplate,
  tableHead,
} from './table.ts';

export interface ListMeta {
  /** Absent if the objects have no history. */
  readonly resourceVersion?: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
  readonly shardInfo?: { readonly selector: string };
}

/** One item of a list: `before`, then bytes[start, end), then `after`. */
export interface Item {
  readonly before: Buffer;
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
  readonly after: Buffer;
}

/**
 * The representation of a resource's objects in responses: complete, metadata only, or table rows. It is built from
 * encoded bytes where possible.
 */
export interface ObjectForm {
  /** Equal for forms whose bytes are equal: events are encoded once for each. */
  readonly key: string;
  /** Encodes a standalone object. */
  object(object: CachedObject): Buffer;
  /** Returns the bytes before, between and after the items of a list. */
  listHead(meta: ListMeta): string;
  item(object: CachedObject): Item;
  /** Returns the size of an item, if that is known without the object's bytes. */
  readonly itemSize?: ((object: CachedObject) => number) | undefined;
  /** Whether items are built on request, at some cost, rather than taken from the objects. */
  readonly makesItems: boolean;
  readonly listTail: string;
  /** Whether an empty list has null for its items. */
  readonly nullWhenEmpty?: boolean;
  /** Returns the object of a BOOKMARK. */
  bookmark(resourceVersion: number, annotations: JsonObject | undefined): Buffer;
}

/** The parts of a server that forms use. */
export interface FormServices {
  readonly clock: Clock;
  readonly formCache: FormCache;
}

/** Returns the form that was negotiated. */
export function formFor(
  definition: ResourceDefinition,
  output: OutputForm,
  includeObject: IncludeObject,
  services: FormServices,
): ObjectForm {
  switch (output.as) {
    case undefined:
      return plainForm(definition);
    case 'Table':
      return tableForm(
        definition,
        { metaVersion: output.metaVersion, includeObject, columns: tableHead(definition) },
        services,
      );
    case 'PartialObjectMetadata':
    case 'PartialObjectMetadataList':
      return partialForm(definition, output.metaVersion);
  }
}

const OPEN = Buffer.from('{');
const CLOSE = Buffer.from('}');
const CLOSE_BOTH = Buffer.from('}}');
const NOTHING = Buffer.alloc(0);

export const wholeItem = (bytes: Buffer): Item => ({
  before: NOTHING,
  bytes,
  start: 0,
  end: bytes.length,
  after: NOTHING,
});

export const textOfItem = ({ before, bytes, start, end, after }: Item): string =>
  `${before.toString('utf8')}${bytes.toString('utf8', start, end)}${after.toString('utf8')}`;

const partsOf = ({ before, bytes, start, end, after }: Item): Buffer[] => [before, bytes.subarray(start, end), after];

function plainForm(definition: ResourceDefinition): ObjectForm {
  const apiVersion = apiVersionOf(definition);
  const isCached = isCachedVersion(definition);
  const bytesOf = (object: CachedObject): Buffer =>
    isCached ? wholeBytes(object) : bytesInVersion(definition, object);
  const cachedSize = (object: CachedObject): number =>
    definition.builtIn ? OPEN.length + object.sizeBytes - object.bodyStart : object.sizeBytes;
  return {
    key: `plain ${definition.kind}.${apiVersion}`,
    object: bytesOf,
    listHead: (meta) => {
      // A list of custom resources also includes an empty `continue`.
      const metadata = definition.builtIn ? meta : { continue: '', ...meta };
      return `${head(definition.listKind, apiVersion)}"metadata":${JSON.stringify(metadata)},"items":[`;
    },
    // Items of built-in lists take their type from the list; custom items carry their own.
    item: (object) => {
      const bytes = bytesOf(object);
      if (!definition.builtIn) return wholeItem(bytes);
      return {
        before: OPEN,
        bytes,
        start: isCached ? object.bodyStart : bodyStart(bytes),
        end: bytes.length,
        after: NOTHING,
      };
    },
    itemSize: isCached ? cachedSize : undefined,
    makesItems: false,
    listTail: ']}\n',
    bookmark: (resourceVersion, annotations) => bookmarkOf(definition.kind, apiVersion, resourceVersion, annotations),
  };
}

function partialForm(definition: ResourceDefinition, metaVersion: string): ObjectForm {
  const apiVersion = `meta.k8s.io/${metaVersion}`;
  const opening = Buffer.from(head('PartialObjectMetadata', apiVersion));
  const makesItems = definition.internalAnnotations !== undefined;
  const item = (object: CachedObject): Item => {
    const { bytes, start, end } = makesItems ? cleanMetadata(definition, object.object()) : storedMetadata(object);
    return { before: opening, bytes, start, end, after: CLOSE };
  };
  return {
    key: `partial ${metaVersion} ${makesItems}`,
    object: (object) => Buffer.concat(partsOf(item(object))),
    listHead: (meta) => `${head('PartialObjectMetadataList', apiVersion)}"metadata":${JSON.stringify(meta)},"items":[`,
    item,
    makesItems,
    listTail: ']}\n',
    nullWhenEmpty: true,
    bookmark: (resourceVersion, annotations) =>
      bookmarkOf('PartialObjectMetadata', apiVersion, resourceVersion, annotations),
  };
}

type Slice = Pick<Item, 'bytes' | 'start' | 'end'>;

/** Returns an object's `"metadata":{…}`. */
const storedMetadata = (object: CachedObject): Slice => ({
  bytes: wholeBytes(object),
  start: object.bodyStart,
  end: object.metadataEnd,
});

/** Like `storedMetadata`, without the kind's internal annotations. */
const cleanMetadata = (definition: ResourceDefinition, object: KubeObject): Slice =>
  wholeItem(Buffer.from(`"metadata":${writeJson(partialMetadata(definition, object))}`));

interface TableOptions {
  readonly metaVersion: MetaVersion;
  readonly includeObject: IncludeObject;
  /** The value of columnDefinitions. */
  readonly columns: readonly JsonObject[] | null;
}

/** Returns the form of a Table. */
export function tableForm(
  definition: ResourceDefinition,
  { metaVersion, includeObject, columns }: TableOptions,
  { clock, formCache }: FormServices,
): ObjectForm {
  const apiVersion = `meta.k8s.io/${metaVersion}`;
  const definitions = JSON.stringify(columns);
  const listHead = (meta: ListMeta): string =>
    `${head('Table', apiVersion)}"metadata":${JSON.stringify(meta)},"columnDefinitions":${definitions},"rows":[`;
  const templateOf = (object: CachedObject): RowTemplate =>
    rowTemplate(definition, decodeOnce(bytesInVersion(definition, object)));
  const { opening, sliceOf, after } = rowEnding(definition, includeObject, apiVersion);
  const row = (object: CachedObject, template: RowTemplate): Item => {
    const { bytes, start, end } = sliceOf(object);
    return { before: Buffer.from(printRow(template, clock.wallMs()) + opening), bytes, start, end, after };
  };
  return {
    // Ages change over time, so rows are shared only within one event.
    key: `table ${definition.kind}.${apiVersionOf(definition)} ${metaVersion} ${includeObject}`,
    object: (object) =>
      Buffer.concat([
        Buffer.from(listHead({ resourceVersion: String(object.resourceVersion) })),
        ...partsOf(row(object, templateOf(object))),
        Buffer.from(']}'),
      ]),
    listHead,
    item: (object) => row(object, formCache.value(definition, object, templateOf)),
    makesItems: true,
    listTail: ']}\n',
    bookmark: (resourceVersion, annotations) => {
      const metadata: JsonObject = {
        resourceVersion: String(resourceVersion),
        ...(annotations ? { annotations } : {}),
      };
      const object: Json = { kind: 'PartialObjectMetadata', apiVersion, metadata };
      const rows = [{ cells: tableHead(definition).map(({ type }) => (type === 'integer' ? 0 : '')), object }];
      return Buffer.from(`${listHead({ resourceVersion: String(resourceVersion) })}${JSON.stringify(rows).slice(1)}}`);
    },
  };
}

/** Unlike `CachedObject.object`, it neither freezes nor shares its result, which can therefore be collected young. */
const decodeOnce = (bytes: Buffer): KubeObject =>
  parseWithFieldSets(bytes.toString('utf8'), readJson, FROM_STORE) as KubeObject;

/** Returns the end of a table row, from its object on: the text before a slice of that object, and the bytes after it. */
function rowEnding(
  definition: ResourceDefinition,
  includeObject: IncludeObject,
  apiVersion: string,
): { readonly opening: string; readonly sliceOf: (object: CachedObject) => Slice; readonly after: Buffer } {
  if (includeObject === 'None') return { opening: 'null', sliceOf: () => wholeItem(NOTHING), after: CLOSE };
  if (includeObject === 'Object')
    return { opening: '', sliceOf: (object) => wholeItem(bytesInVersion(definition, object)), after: CLOSE };
  const isAsStored = isCachedVersion(definition) && definition.internalAnnotations === undefined;
  return {
    opening: head('PartialObjectMetadata', apiVersion),
    sliceOf: isAsStored ? storedMetadata : (object) => cleanMetadata(definition, objectInVersion(definition, object)),
    after: CLOSE_BOTH,
  };
}

const head = (kind: string, apiVersion: string): string =>
  `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},`;

function bookmarkOf(
  kind: string,
  apiVersion: string,
  resourceVersion: number,
  annotations: JsonObject | undefined,
): Buffer {
  const metadata = { resourceVersion: String(resourceVersion), ...(annotations ? { annotations } : {}) };
  return Buffer.from(`${head(kind, apiVersion)}"metadata":${JSON.stringify(metadata)}}`);
}
