/** All header blocks of a direction are one stream of zlib, flushed after each. */
import { constants, createInflate, deflateRawSync, deflateSync } from 'node:zlib';
import { uint32 } from './frames.ts';

/** Returns the encoder for one connection. Names must be in lower case. */
export function headerEncoder(): (headers: Readonly<Record<string, string>>) => Buffer {
  const finishFlush = constants.Z_SYNC_FLUSH;
  let count = 0;
  return (headers) => {
    const entries = Object.entries(headers);
    const block = Buffer.concat([uint32(entries.length), ...entries.flat().map(withLength)]);
    // A block that refers to no earlier bytes continues any stream, so no compressor has to be kept.
    return count++ === 0
      ? deflateSync(block, { dictionary: DICTIONARY, finishFlush })
      : deflateRawSync(block, { finishFlush });
  };
}

const withLength = (text: string): Buffer => Buffer.concat([uint32(Buffer.byteLength(text)), Buffer.from(text)]);

/** Returns the decoder for one connection. Errors: those of a malformed block. */
export function headerDecoder(): (block: Buffer) => Promise<ReadonlyMap<string, string>> {
  const chunks: Buffer[] = [];
  const inflate = createInflate({ dictionary: DICTIONARY }).on('data', (chunk) => chunks.push(chunk));
  return async (block) => {
    await new Promise((resolve, reject) =>
      inflate.removeAllListeners('error').on('error', reject).write(block, resolve),
    );
    await new Promise((resolve) => setImmediate(resolve));
    return headersOf(Buffer.concat(chunks.splice(0)));
  };
}

/** Names and values, each with its length before it. */
function headersOf(block: Buffer): ReadonlyMap<string, string> {
  let at = 4;
  const text = (): string => {
    const end = at + 4 + block.readUInt32BE(at);
    const found = block.toString('utf8', at + 4, end);
    at = end;
    return found;
  };
  return new Map(Array.from({ length: block.readUInt32BE(0) }, () => [text(), text()]));
}

/** Text that header blocks are compressed against, in the protocol's order. Source: SPDY/3, §2.6.10.1. */
const NAMES = `options head post put delete trace accept accept-charset accept-encoding accept-language accept-ranges age allow
  authorization cache-control connection content-base content-encoding content-language content-length content-location
  content-md5 content-range content-type date etag expect expires from host if-match if-modified-since if-none-match
  if-range if-unmodified-since last-modified location max-forwards pragma proxy-authenticate proxy-authorization range
  referer retry-after server te trailer transfer-encoding upgrade user-agent vary via warning www-authenticate method get
  status 200_OK version HTTP/1.1 url public set-cookie keep-alive origin`;
const REST = [
  '100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505',
  '203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden',
  '404 Not Found500 Internal Server Error501 Not Implemented503 Service Unavailable',
  'Jan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMT',
  'chunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,',
  'publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.',
];
const DICTIONARY = Buffer.concat([
  ...NAMES.split(/\s+/).map((name) => withLength(name.replace('_', ' '))),
  Buffer.from(REST.join('')),
]);
