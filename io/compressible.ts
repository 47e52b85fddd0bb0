import { brotliCompressSync, constants } from 'node:zlib';
import { IO_LIMITS } from './limits.ts';

/** Compresses with Brotli (RFC 7932). Quality 1 is the fastest that finds repetitions between objects. */
export function compressQuickly(bytes: Uint8Array): Buffer {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 1, [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length };
  return brotliCompressSync(bytes, { params });
}

/** Estimates from evenly spaced samples whether compression saves `leastSaving` of the bytes. A few bytes always pass. */
export function isCompressible(bytes: Uint8Array, leastSaving: number): boolean {
  const { compressionSamples: count, compressionSampleBytes: sampleBytes } = IO_LIMITS;
  if (bytes.length <= 2 * count * sampleBytes) return true;
  const starts = Array.from({ length: count }, (_, i) => Math.floor((i * bytes.length) / count));
  const sample = Buffer.concat(starts.map((start) => bytes.subarray(start, start + sampleBytes)));
  return compressQuickly(sample).length < sample.length * (1 - leastSaving);
}
