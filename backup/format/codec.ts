import { promisify } from 'node:util';
import { brotliCompress, brotliCompressSync, brotliDecompress, brotliDecompressSync, constants } from 'node:zlib';
import { ARCHIVE_LIMITS } from '../limits.ts';

/** Compresses single chunks with Brotli (RFC 7932). `decompress` fails if its input is invalid or expands too far. */
export interface Codec {
  compress(chunk: Uint8Array): Promise<Buffer>;
  decompress(chunk: Uint8Array): Promise<Buffer>;
}

const BOUND = { maxOutputLength: ARCHIVE_LIMITS.maxChunkBytes };

const optionsOf = ({ length }: Uint8Array) => ({
  params: {
    [constants.BROTLI_PARAM_QUALITY]: ARCHIVE_LIMITS.brotliQuality,
    [constants.BROTLI_PARAM_SIZE_HINT]: length,
  },
});

/** Works on the calling thread, so that a simulation stays deterministic. */
export const INLINE_CODEC: Codec = {
  compress: async (chunk) => brotliCompressSync(chunk, optionsOf(chunk)),
  decompress: async (chunk) => brotliDecompressSync(chunk, BOUND),
};

const [compress, decompress] = [promisify(brotliCompress), promisify(brotliDecompress)];
/** Each piece of output costs a round trip to the thread pool. */
const PIECES = { chunkSize: ARCHIVE_LIMITS.batchBytes / 4 };
const isSmall = ({ length }: Uint8Array): boolean => length < ARCHIVE_LIMITS.inlineBytes;

/** Leaves large chunks to Node's thread pool, so that clients do not wait for them. */
export const THREADED_CODEC: Codec = {
  compress: (chunk) =>
    isSmall(chunk) ? INLINE_CODEC.compress(chunk) : compress(chunk, { ...optionsOf(chunk), ...PIECES }),
  decompress: (chunk) => (isSmall(chunk) ? INLINE_CODEC.decompress(chunk) : decompress(chunk, { ...BOUND, ...PIECES })),
};
