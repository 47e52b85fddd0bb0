import type { Readable } from 'node:stream';
import { badRequest, tooLarge } from '../errors.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import { HTTP_LIMITS } from './limits.ts';

export const TOO_LARGE = `Request entity too large: limit is ${HTTP_LIMITS.maxBodyBytes}`;

/**
 * Returns a function that reads a request's whole body on first use. Errors: ApiError 413 over the limit, 400 if the
 * client disconnects.
 */
export function bodyReader(stream: Readable, contentLength: string | undefined): ApiRequest['body'] {
  let body: Promise<Buffer> | undefined;
  return (admit) => {
    const announced = Number(contentLength ?? 0);
    const reserve = admit && (() => admit(announced || HTTP_LIMITS.maxBodyBytes));
    body ??= announced > HTTP_LIMITS.maxBodyBytes ? Promise.reject(tooLarge(TOO_LARGE)) : collect(stream, reserve);
    return body;
  };
}

async function collect(stream: Readable, reserve: (() => Promise<void>) | undefined): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  try {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      sizeBytes += chunk.length;
      if (sizeBytes > HTTP_LIMITS.maxBodyBytes) break;
      chunks.push(chunk);
      const { initialWindowBytes } = HTTP_LIMITS;
      if (sizeBytes > initialWindowBytes && sizeBytes - chunk.length <= initialWindowBytes) await reserve?.();
    }
  } catch {
    throw badRequest('the request was broken off before its body was complete');
  }
  if (sizeBytes > HTTP_LIMITS.maxBodyBytes) throw tooLarge(TOO_LARGE);
  return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks, sizeBytes);
}
