import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import type { CachedObject } from '../cache/types.ts';
import { documentReply, indented, type Layout } from './encode.ts';
import { type Item, type ListMeta, type ObjectForm, textOfItem, wholeItem } from './forms.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { listInProtobuf, PROTOBUF } from './protobuf.ts';
import { bytesReply, type Reply } from './reply.ts';

/** The JSON of a list: `head`, the items with `separator` between them, and `tail`. */
interface List {
  readonly head: Buffer;
  readonly separator: Buffer;
  readonly tail: Buffer;
  readonly count: number;
  readonly itemAt: (index: number) => Item;
  readonly sizeAt?: (index: number) => number | undefined;
}

const COMMA = Buffer.from(',');

/** Returns a list response. Long lists are prepared in slices, and streamed in parts instead of being concatenated. */
export async function listReply(
  form: ObjectForm,
  meta: ListMeta,
  objects: readonly CachedObject[],
  { clock, ...layout }: Layout & { readonly clock: Clock },
): Promise<Reply> {
  const pacer = new Pacer(clock);
  const isNull = form.nullWhenEmpty === true && objects.length === 0;
  // Items that are costly to make are kept between counting and writing.
  const made: Item[] = [];
  if (form.makesItems) await pacer.each(objects, (object) => made.push(form.item(object)));
  const list: List = {
    head: Buffer.from(isNull ? form.listHead(meta).replace(/\[$/, 'null') : form.listHead(meta)),
    separator: COMMA,
    tail: Buffer.from(isNull ? form.listTail.slice(1) : form.listTail),
    count: objects.length,
    itemAt: (index) => made[index] ?? form.item(objects[index] as CachedObject),
    sizeAt: (index) => form.itemSize?.(objects[index] as CachedObject),
  };
  const document = (): Buffer => Buffer.concat([...listChunks(list)].flat());
  if (layout.mediaType === PROTOBUF) {
    const { chunks, sizeBytes } = await listInProtobuf(form, meta, objects, { schema: layout.schema, pacer });
    if (sizeBytes <= HANDLER_LIMITS.chunkBytes)
      return { ...bytesReply(200, PROTOBUF, Buffer.concat(chunks)), document };
    const headers = { 'content-type': PROTOBUF };
    return { type: 'chunks', status: 200, headers, chunks: chunks.map((chunk) => [chunk]), sizeBytes, pacer, document };
  }
  const compactBytes = await sizeOf(list, pacer);
  const isYaml = layout.mediaType !== 'application/json';
  if (compactBytes <= (isYaml ? HANDLER_LIMITS.maxYamlBytes : HANDLER_LIMITS.chunkBytes))
    return documentReply(200, document(), layout);
  const isPretty = layout.pretty && compactBytes <= HANDLER_LIMITS.maxPrettyBytes;
  const sent = isPretty ? await indentedList(list, pacer) : list;
  const sizeBytes = isPretty ? await sizeOf(sent, pacer) : compactBytes;
  const headers = { 'content-type': layout.mediaType };
  return { type: 'chunks', status: 200, headers, chunks: listChunks(sent), sizeBytes, pacer, document };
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

/** Indents a list that has items, one item at a time. */
async function indentedList({ head, tail, count, itemAt }: List, pacer: Pacer): Promise<List> {
  const items: Item[] = [];
  while (items.length < count) {
    if (pacer.isDue()) await pacer.pause();
    items.push(wholeItem(Buffer.from(indented(textOfItem(itemAt(items.length)), 2))));
  }
  // The items are the last field of a list, so the last zero is this placeholder.
  const frame = indented(`${head}0${tail}`, 0);
  const at = frame.lastIndexOf('0');
  return {
    head: Buffer.from(frame.slice(0, at)),
    separator: Buffer.from(',\n    '),
    tail: Buffer.from(`${frame.slice(at + 1)}\n`),
    count,
    itemAt: (index) => items[index] as Item,
  };
}

/** Yields a list's bytes in chunks, as views of the objects, which are not copied before framing. */
function* listChunks({ head, separator, tail, count, itemAt }: List): Generator<readonly Buffer[]> {
  let parts: Buffer[] = [head];
  let sizeBytes = head.length;
  for (let index = 0; index < count; index++) {
    const { before, bytes, start, end, after } = itemAt(index);
    if (index > 0) parts.push(separator);
    if (before.length > 0) parts.push(before);
    parts.push(bytes.subarray(start, end));
    if (after.length > 0) parts.push(after);
    sizeBytes += end - start;
    if (sizeBytes < HANDLER_LIMITS.chunkBytes) continue;
    yield parts;
    parts = [];
    sizeBytes = 0;
  }
  parts.push(tail);
  yield parts;
}
