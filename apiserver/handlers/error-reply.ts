import type { ApiError } from '../errors.ts';
import { status } from '../scheme/meta-v1.ts';
import { documentReply } from './encode.ts';
import { negotiateOutput, type OutputForm, PLAIN_JSON } from './negotiation.ts';
import type { Headers, Reply } from './reply.ts';

/**
 * Returns an error's Status in an encoding that the client accepts, or else in JSON. Source:
 * responsewriters.ErrorNegotiated.
 */
export function errorReply(error: ApiError, accept: string | undefined, { pretty = false } = {}): Reply {
  const retryAfter = error.details?.retryAfterSeconds;
  const headers: Headers = retryAfter === undefined ? {} : { 'retry-after': String(retryAfter) };
  // kube-apiserver sends this one as JSON in plain text, which client-go reports in its own words.
  const isPlain = error.tag === 'deadline';
  const { mediaType } = isPlain ? PLAIN_JSON : encodingFor(accept);
  const reply = documentReply(error.code, JSON.stringify(error.toStatus()), {
    mediaType,
    pretty,
    schema: status,
  });
  return {
    ...reply,
    headers: { ...reply.headers, ...headers, ...(isPlain && { 'content-type': 'text/plain; charset=utf-8' }) },
  };
}

function encodingFor(accept: string | undefined): OutputForm {
  try {
    return negotiateOutput(accept, { forms: [], protobuf: true });
  } catch {
    // Reporting the original error matters more than the failed content negotiation.
    return PLAIN_JSON;
  }
}
