import { brotliDecompressSync } from 'node:zlib';
import { messageOf } from '../../base/error-message.ts';
import { compressQuickly, isCompressible } from '../../io/compressible.ts';
import { SNAPSHOT_LIMITS } from './limits.ts';
import { SnapshotError } from './snapshot-error.ts';

/** Returns the Brotli stream of a snapshot's chunk, or undefined if it would save too little. */
export function compressChunk(data: Uint8Array): Uint8Array | undefined {
  const { leastSaving, maxCompressedChunkBytes } = SNAPSHOT_LIMITS;
  if (data.length > maxCompressedChunkBytes || !isCompressible(data, leastSaving)) return undefined;
  const compressed = compressQuickly(data);
  return compressed.length < data.length * (1 - leastSaving) ? compressed : undefined;
}

/** Errors: SnapshotError CORRUPT if the stream is invalid or expands too far. */
export function decompressChunk(compressed: Uint8Array): Uint8Array {
  try {
    return brotliDecompressSync(compressed, { maxOutputLength: SNAPSHOT_LIMITS.maxCompressedChunkBytes });
  } catch (error) {
    throw new SnapshotError('CORRUPT', 'a compressed snapshot chunk', messageOf(error));
  }
}
