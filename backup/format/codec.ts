import { promisify } from 'node:util';
import { brotliCompress, brotliCompressSync, brotliDecompress, brotliDecompressSync, constants } from 'node:zlib';
import { ARCHIVE_LIMITS } from '../limits.ts';
import { fromStored, storedIfRandom, storedIfSimilar } from './stored-block.ts';

/** Compresses single chunks with Brotli (RFC 7932). `decompress` fails if its input is invalid or expands too far. */
export interface Codec {
  compress(chunk: Uint8Array): Promise<Buffer>;
  decompress(chunk: Buffer): Promise<Buffer>;
}

/** Each piece of output costs a call or a round trip to the thread pool, and several pieces cost a copy. */
const PIECE_BYTES = ARCHIVE_LIMITS.batchBytes / 4;

/** Returns Brotli's options for a chunk. */
export const compression = ({ length }: Uint8Array) => ({
  params: {
    [constants.BROTLI_PARAM_QUALITY]: ARCHIVE_LIMITS.brotliQuality,
    [constants.BROTLI_PARAM_SIZE_HINT]: length,
  },
});

const decompression = ({ length }: Uint8Array) => ({
  maxOutputLength: ARCHIVE_LIMITS.maxChunkBytes,
  chunkSize: Math.min(PIECE_BYTES, constants.Z_MIN_CHUNK * (length + 1)),
});

/** Works on the calling thread, so that a simulation stays deterministic. */
export const INLINE_CODEC: Codec = {
  compress: async (chunk) =>
    storedIfRandom(chunk) ?? storedIfSimilar(chunk, brotliCompressSync(chunk, compression(chunk))),
  decompress: async (chunk) => fromStored(chunk) ?? brotliDecompressSync(chunk, decompression(chunk)),
};

const compress = promisify(brotliCompress);
const decompress = promisify(brotliDecompress);
const isSmall = ({ length }: Uint8Array): boolean => length < ARCHIVE_LIMITS.inlineBytes;

/** Leaves large chunks to Node's thread pool, so that clients do not wait for them. */
export const THREADED_CODEC: Codec = {
  compress: async (chunk) =>
    isSmall(chunk)
      ? INLINE_CODEC.compress(chunk)
      : (storedIfRandom(chunk) ??
        storedIfSimilar(chunk, await compress(chunk, { ...compression(chunk), chunkSize: PIECE_BYTES }))),
  decompress: async (chunk) =>
    isSmall(chunk) ? INLINE_CODEC.decompress(chunk) : (fromStored(chunk) ?? decompress(chunk, decompression(chunk))),
};
