import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';
import { utf8Bytes } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import type { Random } from '../../base/random.ts';
import { ArchiveError } from '../archive-error.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';
import type { ByteRange, Pieces } from '../object-store.ts';
import type { Codec } from './codec.ts';
import { type ArchiveKey, KEY_BYTES } from './keys.ts';

/** The container of every object: a header and a sequence of protected chunks. backup/README.md has the layout. */

/** Format 3 is format 2 with compressed chunks. */
export const ARCHIVE_FORMAT = 3;
const UNCOMPRESSED_FORMAT = 2;

const MAGIC = Buffer.from('KEELARCH', 'latin1');
const AT = { version: 8, cipher: 10, owner: 12, keyId: 20, salt: 28, checksum: 60 } as const;
const HEADER_BYTES = 64;
const CIPHER = { none: 0, aes256Gcm: 1 } as const;
const LAST = 2 ** 31;
const CHECKSUM_BYTES = 4;

/** The `owner` of a timeline's own record, which is read before the timeline's id is known. */
export const NO_OWNER = '0'.repeat(16);

/** The place of an object. An object that was copied to another name or timeline does not open. */
export interface Address {
  readonly name: string;
  /** The id of the timeline, 16 hexadecimal digits. */
  readonly owner: string;
}

/** The address at which an object is read. An undefined owner accepts any timeline. */
type Expected = { readonly name: string; readonly owner: string | undefined };

/** What encrypts one object. The salt must never be used again. */
export interface Secret {
  readonly key: { readonly id: Uint8Array; readonly secret: Uint8Array };
  readonly salt: Uint8Array;
}

/** Returns the secret for a new object, if there is a key. */
export function newSecret(key: ArchiveKey | undefined, random: Random): Secret | undefined {
  return key && { key, salt: random.bytes(AT.checksum - AT.salt) };
}

/**
 * Wraps chunks into an object, and yields its header and then the pieces of each chunk. It is compressed if there is a
 * codec, and then encrypted if there is a secret.
 */
export async function* seal(
  { name, owner }: Address,
  chunks: Pieces,
  { secret, codec }: { readonly secret: Secret | undefined; readonly codec?: Codec | undefined },
): AsyncGenerator<readonly Uint8Array[], void> {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt16LE(codec === undefined ? UNCOMPRESSED_FORMAT : ARCHIVE_FORMAT, AT.version);
  header.write(owner, AT.owner, 'hex');
  if (secret !== undefined) {
    header.writeUInt16LE(CIPHER.aes256Gcm, AT.cipher);
    header.set(secret.key.id, AT.keyId);
    header.set(secret.salt, AT.salt);
  }
  header.writeUInt32LE(crc32(header.subarray(0, AT.checksum)), AT.checksum);
  const protection = protectionOf(header, { name, key: secret?.key });
  yield [header];
  const framed = (chunk: Uint8Array, flag: number): readonly Uint8Array[] => {
    const prefix = uint32(chunk.length + flag);
    return [prefix, ...protection.seal(prefix, chunk)];
  };
  for await (const chunk of chunks) yield framed(codec === undefined ? chunk : await codec.compress(chunk), 0);
  yield framed(Buffer.alloc(0), LAST);
}

/** The place of a chunk in an object. Its bytes begin with the four before it, which continue the checksum. */
export interface ChunkPlace extends ByteRange {
  readonly number: number;
}

export interface PlacedChunk {
  readonly content: Buffer;
  readonly place: ChunkPlace;
}

interface Opening {
  readonly keys: readonly ArchiveKey[];
  readonly codec: Codec;
}

/**
 * Yields the chunks of an object, each after it is verified. The object is complete only if the iteration ends.
 * Errors: ArchiveError DAMAGED, FOREIGN, KEY, NEWER, and those of `content`.
 */
export async function* unseal(
  address: Expected,
  content: AsyncIterable<Uint8Array>,
  opening: Opening,
): AsyncGenerator<Buffer, void> {
  for await (const chunk of unsealPlaced(address, content, opening)) yield chunk.content;
}

/** Like `unseal`, with the place of each chunk. */
export async function* unsealPlaced(
  address: Expected,
  stored: AsyncIterable<Uint8Array>,
  opening: Opening,
): AsyncGenerator<PlacedChunk, void> {
  for await (const { expand, place } of verified(address, stored, opening)) yield { content: await expand(), place };
}

/** A verified chunk, which may still be compressed. */
export interface VerifiedChunk {
  readonly place: ChunkPlace;
  /** Returns the content. Errors: ArchiveError DAMAGED. */
  expand(): Promise<Buffer>;
}

/** Like `unsealPlaced`, but leaves the decompression to the caller. */
export async function* verified(
  address: Expected,
  stored: AsyncIterable<Uint8Array>,
  opening: Opening,
): AsyncGenerator<VerifiedChunk, void> {
  const reader = new ByteReader(address.name, stored);
  try {
    const next = chunkOpener(address, await reader.take(HEADER_BYTES), opening);
    for (let number = 0; ; number++) {
      const start = reader.offset - CHECKSUM_BYTES;
      const expand = await next(reader);
      if (expand === undefined) break;
      yield { expand, place: { number, start, end: reader.offset } };
    }
    if (await reader.has(1))
      throw new ArchiveError('DAMAGED', `${address.name} is corrupted: it has data after its end`);
  } finally {
    await reader.close();
  }
}

/** Returns one verified chunk, but not the first, from two ranges of its object. Errors: as for `unseal`. */
export async function unsealChunk(
  address: Expected,
  { place, get }: { readonly place: ChunkPlace; get(range: ByteRange): AsyncIterable<Uint8Array> },
  opening: Opening,
): Promise<Buffer> {
  const head = new ByteReader(address.name, get({ start: 0, end: HEADER_BYTES }));
  const body = new ByteReader(address.name, get(place));
  try {
    const [header, checksum] = await Promise.all([head.take(HEADER_BYTES), body.take(CHECKSUM_BYTES)]);
    const after = { chunks: place.number, checksum: checksum.readUInt32LE() };
    const expand = await chunkOpener(address, header, { ...opening, after })(body);
    // A response that is read to its end leaves its connection open.
    await Promise.all([head.has(1), body.has(1)]);
    if (expand === undefined) throw new ArchiveError('DAMAGED', `${address.name} has no chunk ${place.number}`);
    return await expand();
  } finally {
    await Promise.all([head.close(), body.close()]);
  }
}

/** Returns the function that reads and verifies the next chunk, which is undefined at the end of the object. */
function chunkOpener(
  address: Expected,
  header: Buffer,
  { keys, codec, after }: Opening & { readonly after?: Progress },
): (reader: ByteReader) => Promise<VerifiedChunk['expand'] | undefined> {
  const { name } = address;
  const protection = protectionOf(header, { name, key: checkHeader(header, address, keys), after });
  const isCompressed = header.readUInt16LE(AT.version) > UNCOMPRESSED_FORMAT;
  return async (reader) => {
    const at = reader.offset;
    const prefix = await reader.take(4);
    const isLast = prefix.readUInt32LE() === LAST;
    const sizeBytes = isLast ? 0 : prefix.readUInt32LE();
    const body =
      sizeBytes > ARCHIVE_LIMITS.maxChunkBytes
        ? undefined
        : protection.open(prefix, await reader.take(sizeBytes), await reader.take(protection.tagBytes));
    const reject = (): never => {
      throw new ArchiveError('DAMAGED', `${name} is corrupted or was renamed: the chunk at byte ${at} is invalid`);
    };
    if (body === undefined) return reject();
    return isLast ? undefined : async () => (isCompressed ? codec.decompress(body).catch(reject) : body);
  };
}

/** Returns the object's key, or undefined if it is not encrypted. */
function checkHeader(header: Buffer, { name, owner }: Expected, keys: readonly ArchiveKey[]): ArchiveKey | undefined {
  if (!header.subarray(0, MAGIC.length).equals(MAGIC))
    throw new ArchiveError('FOREIGN', `${name} is not an object of a Keelson archive`);
  if (crc32(header.subarray(0, AT.checksum)) !== header.readUInt32LE(AT.checksum))
    throw new ArchiveError('DAMAGED', `${name} is corrupted: its header is invalid`);
  const version = header.readUInt16LE(AT.version);
  const cipher = header.readUInt16LE(AT.cipher);
  if (version > ARCHIVE_FORMAT || cipher > CIPHER.aes256Gcm)
    throw new ArchiveError('NEWER', `${name} has archive format ${version}, cipher ${cipher}: upgrade Keelson`);
  if (owner !== undefined && header.toString('hex', AT.owner, AT.keyId) !== owner)
    throw new ArchiveError('FOREIGN', `${name} is foreign: it belongs to another cluster or timeline`);
  if (cipher === CIPHER.none) {
    // Otherwise write access to the store would be enough to forge the content of an encrypted archive.
    if (keys.length > 0) throw new ArchiveError('KEY', `${name} is not encrypted, but --backup-key-file is given`);
    return undefined;
  }
  if (keys.length === 0) throw new ArchiveError('KEY', `${name} is encrypted: give --backup-key-file`);
  const key = keys.find(({ id }) => id.equals(header.subarray(AT.keyId, AT.salt)));
  if (key === undefined) throw new ArchiveError('KEY', `${name} is encrypted with a key that is not in the key file`);
  return key;
}

/** Protects the chunks of one object, in order. */
interface Protection {
  readonly tagBytes: number;
  seal(prefix: Buffer, chunk: Uint8Array): readonly [body: Uint8Array, tag: Uint8Array];
  /** Returns undefined if the chunk is not the one that was sealed at this position. */
  open(prefix: Buffer, body: Buffer, tag: Buffer): Buffer | undefined;
}

/** What the protection needs to know of the earlier chunks, if they are not read. */
interface Progress {
  readonly chunks: number;
  readonly checksum: number;
}

function protectionOf(
  header: Buffer,
  {
    name,
    key,
    after,
  }: { readonly name: string; readonly key: Secret['key'] | undefined; readonly after?: Progress | undefined },
): Protection {
  const context = Buffer.concat([header.subarray(0, AT.checksum), utf8Bytes(name)]);
  if (key === undefined) return checksummed(after?.checksum ?? crc32(context));
  const salt = header.subarray(AT.salt, AT.checksum);
  return encrypted(Buffer.from(hkdfSync('sha256', key.secret, salt, context, KEY_BYTES)), after?.chunks ?? 0);
}

function checksummed(seed: number): Protection {
  let checksum = seed;
  const next = (prefix: Buffer, chunk: Uint8Array): Buffer => {
    checksum = crc32(chunk, crc32(prefix, checksum));
    return uint32(checksum);
  };
  return {
    tagBytes: CHECKSUM_BYTES,
    seal: (prefix, chunk) => [chunk, next(prefix, chunk)],
    open: (prefix, body, tag) => (next(prefix, body).equals(tag) ? body : undefined),
  };
}

/** The STREAM construction (Hoang, Reyhanitabar, Rogaway, Vizár 2015): the nonce is a counter and a last-chunk flag. */
function encrypted(objectKey: Buffer, firstChunk: number): Protection {
  let counter = firstChunk;
  const nonce = (prefix: Buffer): Buffer => {
    const bytes = Buffer.alloc(12);
    bytes.writeUIntBE(counter++, 5, 6);
    bytes[11] = prefix.readUInt32LE() === LAST ? 1 : 0;
    return bytes;
  };
  return {
    tagBytes: 16,
    seal(prefix, chunk) {
      const cipher = createCipheriv('aes-256-gcm', objectKey, nonce(prefix));
      const body = cipher.update(chunk);
      cipher.final();
      return [body, cipher.getAuthTag()];
    },
    open(prefix, body, tag) {
      const decipher = createDecipheriv('aes-256-gcm', objectKey, nonce(prefix)).setAuthTag(tag);
      const chunk = decipher.update(body);
      try {
        decipher.final();
        return chunk;
      } catch {
        return undefined;
      }
    },
  };
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

/** Reads exact numbers of bytes from pieces of any size. */
class ByteReader {
  offset = 0;
  readonly #name: string;
  readonly #source: AsyncIterator<Uint8Array>;
  #pieces: Buffer[] = [];
  #heldBytes = 0;

  constructor(name: string, source: AsyncIterable<Uint8Array>) {
    this.#name = name;
    this.#source = source[Symbol.asyncIterator]();
  }

  async has(sizeBytes: number): Promise<boolean> {
    while (this.#heldBytes < sizeBytes) {
      const next = await this.#source.next();
      if (next.done === true) return false;
      this.#pieces.push(Buffer.from(next.value.buffer, next.value.byteOffset, next.value.length));
      this.#heldBytes += next.value.length;
    }
    return true;
  }

  async take(sizeBytes: number): Promise<Buffer> {
    if (!(await this.has(sizeBytes)))
      throw new ArchiveError('DAMAGED', `${this.#name} is truncated: it ends at byte ${this.offset + this.#heldBytes}`);
    // Only the last piece can reach beyond the requested bytes.
    const last = this.#pieces.at(-1) ?? Buffer.alloc(0);
    const taken = this.#pieces.length > 1 ? Buffer.concat(this.#pieces, sizeBytes) : last.subarray(0, sizeBytes);
    this.#heldBytes -= sizeBytes;
    this.#pieces = this.#heldBytes === 0 ? [] : [last.subarray(last.length - this.#heldBytes)];
    this.offset += sizeBytes;
    return taken;
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }
}
