import { HTTP_LIMITS } from './limits.ts';

/** Estimates of the memory that a request, and each name or value, occupy apart from their text. */
const REQUEST_BYTES = 2_048;
const STRING_BYTES = 48;

/** The memory for the request headers of one connection, which may be unauthenticated. */
export class HeaderBudget {
  #freeBytes: number;

  /** `requests`: how many the connection may have open. */
  constructor(requests: number = HTTP_LIMITS.maxConcurrentStreams) {
    this.#freeBytes = Math.max(requests, HTTP_LIMITS.maxConcurrentStreams) * HTTP_LIMITS.meanHeaderBytes;
  }

  /** Reserves memory for a request. Returns a function that releases it, or undefined if too little is free. */
  reserve(target: string, rawHeaders: readonly string[]): (() => void) | undefined {
    let sizeBytes = REQUEST_BYTES + target.length;
    for (const text of rawHeaders) sizeBytes += STRING_BYTES + text.length;
    if (sizeBytes > this.#freeBytes) return undefined;
    this.#freeBytes -= sizeBytes;
    return () => {
      this.#freeBytes += sizeBytes;
    };
  }
}
