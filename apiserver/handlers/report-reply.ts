import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { writeJson } from '../scheme/exact-json.ts';
import { isArray, type JsonObject } from '../scheme/json.ts';
import { coalesce } from './encode.ts';
import { HANDLER_LIMITS } from './limits.ts';
import { bytesReply, type Reply } from './reply.ts';

/**
 * Returns a JSON response for an object whose fields may be long arrays. It is encoded in slices, and in advance,
 * because the text is smaller than the decoded object.
 */
export async function reportReply(report: JsonObject, clock: Clock): Promise<Reply> {
  const pacer = new Pacer(clock);
  const parts: Buffer[] = [];
  await pacer.each(textsOf(report), (text) => parts.push(Buffer.from(text)));
  const sizeBytes = parts.reduce((sum, { length }) => sum + length, 0);
  if (sizeBytes <= HANDLER_LIMITS.chunkBytes) return bytesReply(200, 'application/json', Buffer.concat(parts));
  const headers = { 'content-type': 'application/json' };
  const chunks = coalesce(parts.map((part) => [part]));
  return { type: 'chunks', status: 200, headers, chunks, sizeBytes, heldBytes: sizeBytes, pacer };
}

function* textsOf(report: JsonObject): Generator<string> {
  const fields = Object.entries(report).filter(([, value]) => value !== undefined);
  yield '{';
  for (const [position, [name, value]] of fields.entries()) {
    yield `${position === 0 ? '' : ','}${JSON.stringify(name)}:`;
    if (isArray(value) && value.length > 0) {
      for (const [index, item] of value.entries()) yield `${index === 0 ? '[' : ','}${writeJson(item)}`;
      yield ']';
    } else yield writeJson(value);
  }
  yield '}';
}
