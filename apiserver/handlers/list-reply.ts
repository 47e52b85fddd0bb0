import type { CancelSignal } from '../../base/cancel.ts';
import { Pacer } from '../../io/pacer.ts';
import { CACHE_LIMITS } from '../cache/limits.ts';
import { heldBy } from '../cache/summary.ts';
import type { CachedObject } from '../cache/types.ts';
import { fitsOneLoad, wholeBatches, wholeObjects } from '../cache/whole-objects.ts';
import { requestTimedOut } from '../errors.ts';
import { ENVELOPE_TAIL } from '../scheme/envelope.ts';
import { documentReply, indented, type Layout, yamlItem, yamlOf } from './encode.ts';
import { type FormServices, type Item, type ListMeta, type ObjectForm, textOfItem, wholeItem } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { PROTOBUF, protobufEncoder, protobufItems, protobufListHead } from './protobuf.ts';
import { bytesReply, type Reply } from './reply.ts';

/** The body of a list: `head`, the items with `separator` between them, and `tail`. */
interface List {
  readonly head: Buffer;
  readonly separator: Buffer;
  readonly tail: Buffer;
  readonly count: number;
  readonly itemAt: (index: number) => Item;
  readonly sizeAt?: (index: number) => number | undefined;
}

interface ListLayout extends Layout {
  readonly services: FormServices;
  /** Whether the objects were read for this response, and are not those of a cache. */
  readonly ownsObjects?: boolean | undefined;
  /** Aborted when the response is no longer wanted. */
  readonly signal?: CancelSignal;
}

interface ListPlan extends ListLayout {
  readonly pacer: Pacer;
  readonly heldBytes: number;
}

const COMMA = Buffer.from(',');
const NOTHING = Buffer.alloc(0);
/** The references to an object and to its item. */
const REFERENCE_BYTES = 16;

/** Returns a list response. A long list is prepared in slices, and its text is produced as the client reads it. */
export async function listReply(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  layout: ListLayout,
): Promise<Reply> {
  const pacer = new Pacer(layout.services.clock);
  const heldBytes = heldBytesOf(objects, layout);
  const plan = { ...layout, pacer, heldBytes };
  if (!objects.some(({ isSummary }) => isSummary)) return replyFromMemory(form, meta, objects, plan);
  if (fitsOneLoad(objects)) return replyFromMemory(form, meta, await wholeObjects(objects, pacer), plan);
  return replyFromStore(form, meta, objects, plan);
}

/**
 * Returns a list whose objects are loaded as the client reads. It is never in memory as a whole, so it is neither
 * indented nor recorded in the audit log. Protobuf begins with the size, for which they are loaded once before.
 */
async function replyFromStore(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  { mediaType, schema, pacer, heldBytes, signal }: ListPlan,
): Promise<Reply> {
  const reply = { type: 'chunks', status: 200, headers: { 'content-type': mediaType }, heldBytes, pacer } as const;
  if (mediaType !== PROTOBUF) {
    const frame = { head: Buffer.from(form.listHead(meta)), separator: COMMA, tail: Buffer.from(form.listTail) };
    return { ...reply, chunks: loadedChunks(objects, frame, { itemOf: form.item, pacer }), sizeBytes: undefined };
  }
  const encode = protobufEncoder(form, schema);
  let itemsBytes = 0;
  for await (const batch of wholeBatches(objects, pacer)) {
    if (signal?.aborted) throw requestTimedOut();
    await pacer.each(batch.objects, (object) => {
      itemsBytes += encode(object).length;
    });
  }
  const frame = { head: protobufListHead(form, meta, itemsBytes), separator: NOTHING, tail: ENVELOPE_TAIL };
  const itemOf = (object: CachedObject): Item => wholeItem(Buffer.from(encode(object)));
  const sizeBytes = frame.head.length + itemsBytes + frame.tail.length;
  return { ...reply, chunks: loadedChunks(objects, frame, { itemOf, pacer }), sizeBytes };
}

async function* loadedChunks(
  objects: readonly CachedObject[],
  { head, separator, tail }: Pick<List, 'head' | 'separator' | 'tail'>,
  { itemOf, pacer }: { readonly itemOf: (object: CachedObject) => Item; readonly pacer: Pacer },
): AsyncGenerator<readonly Buffer[]> {
  let before = head;
  for await (const { objects: batch } of wholeBatches(objects, pacer)) {
    const itemAt = (index: number): Item => itemOf(batch[index] as CachedObject);
    yield* listChunks({ head: before, separator, tail: NOTHING, count: batch.length, itemAt }, pacer);
    before = separator;
  }
  yield [tail];
}

async function replyFromMemory(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  { services, pacer, heldBytes, ...layout }: ListPlan,
): Promise<Reply> {
  const isNull = form.nullWhenEmpty === true && objects.length === 0;
  const made: Item[] = [];
  const list: List = {
    head: Buffer.from(isNull ? form.listHead(meta).replace(/\[$/, 'null') : form.listHead(meta)),
    separator: COMMA,
    tail: Buffer.from(isNull ? form.listTail.slice(1) : form.listTail),
    count: objects.length,
    itemAt: (index) => made[index] ?? form.item(objects[index] as CachedObject),
    sizeAt: (index) => form.itemSize?.(objects[index] as CachedObject),
  };
  const document = (): Buffer => wholeList(list);
  const stream = (sent: List, sizeBytes: number | undefined, madeBytes: number): Reply => ({
    type: 'chunks',
    status: 200,
    headers: { 'content-type': layout.mediaType },
    chunks: listChunks(sent, sizeBytes === undefined ? pacer : undefined),
    sizeBytes,
    heldBytes: madeBytes + heldBytes,
    pacer,
    document,
  });
  if (layout.mediaType === PROTOBUF) {
    const itemOf = protobufItems(form, layout.schema, services.formCache);
    const { binary, sizeBytes } = await protobufList(form, meta, objects, { itemOf, pacer });
    if (sizeBytes > HANDLER_LIMITS.chunkBytes) return stream(binary, sizeBytes, 0);
    return { ...bytesReply(200, PROTOBUF, wholeList(binary)), document };
  }
  // Costly items are made in advance only as far as the choice of a layout needs their size.
  let madeBytes = 0;
  while (form.makesItems && made.length < list.count && madeBytes <= HANDLER_LIMITS.maxYamlBytes) {
    if (pacer.isDue()) await pacer.pause();
    const item = list.itemAt(made.length);
    made.push(item);
    madeBytes += sizeOfItem(item);
  }
  const sizeBytes = form.makesItems && made.length < list.count ? undefined : await sizeOf(list, pacer);
  const leastBytes = sizeBytes ?? madeBytes;
  if (leastBytes <= HANDLER_LIMITS.chunkBytes || list.count === 0) return documentReply(200, document(), layout);
  if (layout.mediaType === 'application/yaml' && leastBytes <= HANDLER_LIMITS.maxYamlBytes)
    return stream(yamlList(list), undefined, madeBytes);
  if (layout.pretty && leastBytes <= HANDLER_LIMITS.maxPrettyBytes)
    return stream(indentedList(list), undefined, madeBytes);
  return stream(list, sizeBytes, madeBytes);
}

/** Estimates the memory of a waiting list: its objects, and the queued chunks, which end with a whole item. */
function heldBytesOf(objects: readonly CachedObject[], { ownsObjects }: ListLayout): number {
  let largestBytes = 0;
  let ownBytes = 0;
  let loadedBytes = 0;
  for (const object of objects) {
    largestBytes = Math.max(largestBytes, object.sizeBytes);
    ownBytes += REFERENCE_BYTES + (ownsObjects ? heldBy(object) : 0);
    if (object.isSummary) loadedBytes += object.sizeBytes;
  }
  return ownBytes + Math.min(loadedBytes, CACHE_LIMITS.loadBytes) + 2 * HANDLER_LIMITS.chunkBytes + largestBytes;
}

async function sizeOf({ head, separator, tail, count, itemAt, sizeAt }: List, pacer: Pacer): Promise<number> {
  let sizeBytes = head.length + tail.length + Math.max(0, count - 1) * separator.length;
  for (let index = 0; index < count; index++) {
    if (pacer.isDue()) await pacer.pause();
    sizeBytes += sizeAt?.(index) ?? sizeOfItem(itemAt(index));
  }
  return sizeBytes;
}

const sizeOfItem = ({ before, start, end, after }: Item): number => before.length + end - start + after.length;

const wholeList = (list: List): Buffer => Buffer.concat([...listChunks(list)].flat());

/**
 * Returns a list in protobuf, whose size precedes its items. The response holds none of them: those that the cache does
 * not keep are encoded once for their size, and again when they are sent.
 */
async function protobufList(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  { itemOf, pacer }: { readonly itemOf: (object: CachedObject) => Buffer; readonly pacer: Pacer },
): Promise<{ readonly binary: List; readonly sizeBytes: number }> {
  let itemsBytes = 0;
  await pacer.each(objects, (object) => {
    itemsBytes += itemOf(object).length;
  });
  const head = protobufListHead(form, meta, itemsBytes);
  const tail = ENVELOPE_TAIL;
  const itemAt = (index: number): Item => wholeItem(itemOf(objects[index] as CachedObject));
  const binary = { head, separator: NOTHING, tail, count: objects.length, itemAt };
  return { binary, sizeBytes: head.length + itemsBytes + tail.length };
}

/** Indents a list that has items, one item at a time. */
function indentedList({ head, tail, count, itemAt }: List): List {
  // The items are the last field of a list, so the last zero is this placeholder.
  const frame = indented(`${head}0${tail}`, 0);
  const at = frame.lastIndexOf('0');
  return {
    head: Buffer.from(frame.slice(0, at)),
    separator: Buffer.from(',\n    '),
    tail: Buffer.from(`${frame.slice(at + 1)}\n`),
    count,
    itemAt: (index) => wholeItem(Buffer.from(indented(textOfItem(itemAt(index)), 2))),
  };
}

/** Converts a list that has items to YAML, one item at a time. */
const yamlList = ({ head, tail, count, itemAt }: List): List => ({
  head: Buffer.from(yamlOf(`${head}0${tail}`).slice(0, -yamlItem('0').length)),
  separator: NOTHING,
  tail: NOTHING,
  count,
  itemAt: (index) => wholeItem(Buffer.from(yamlItem(textOfItem(itemAt(index))))),
});

/**
 * Yields a list's bytes in chunks, as views of the objects, which are not copied before framing. With a `pacer`, for
 * costly items, a chunk also ends with its slice.
 */
function* listChunks({ head, separator, tail, count, itemAt }: List, pacer?: Pacer): Generator<readonly Buffer[]> {
  let parts: Buffer[] = [head];
  let sizeBytes = head.length;
  for (let index = 0; index < count; index++) {
    const { before, bytes, start, end, after } = itemAt(index);
    if (index > 0 && separator.length > 0) parts.push(separator);
    if (before.length > 0) parts.push(before);
    parts.push(end - start === bytes.length ? bytes : bytes.subarray(start, end));
    if (after.length > 0) parts.push(after);
    sizeBytes += before.length + end - start;
    if (sizeBytes < HANDLER_LIMITS.chunkBytes && !pacer?.isDue()) continue;
    yield parts;
    parts = [];
    sizeBytes = 0;
  }
  parts.push(tail);
  yield parts;
}
