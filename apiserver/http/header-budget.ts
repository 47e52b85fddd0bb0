import { HTTP_LIMITS } from './limits.ts';

/** Estimates of the memory that a request, and each name or value, occupy apart from their text. */
const REQUEST_BYTES = 2_048;
const STRING_BYTES = 48;

/** Estimates the memory of a request's target and headers. */
export function headBytes(target: string, rawHeaders: readonly string[]): number {
  let sizeBytes = target.length;
  for (const text of rawHeaders) sizeBytes += STRING_BYTES + text.length;
  return sizeBytes;
}

/** The memory for the request headers of one connection, which may be unauthenticated. */
export class HeaderBudget {
  #freeBytes: number;

  /** `requests`: how many the connection may have open. */
  constructor(requests: number = HTTP_LIMITS.maxConcurrentStreams) {
    this.#freeBytes = Math.max(requests, HTTP_LIMITS.maxConcurrentStreams) * HTTP_LIMITS.meanHeaderBytes;
  }

  /** Reserves memory for a request. Returns a function that releases it, or undefined if too little is free. */
  reserve(target: string, rawHeaders: readonly string[]): (() => void) | undefined {
    const sizeBytes = REQUEST_BYTES + headBytes(target, rawHeaders);
    if (sizeBytes > this.#freeBytes) return undefined;
    this.#freeBytes -= sizeBytes;
    return () => {
      this.#freeBytes += sizeBytes;
    };
  }
}
