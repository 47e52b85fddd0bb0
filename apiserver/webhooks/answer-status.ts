import { at, type JsonObject, textAt } from '../scheme/json.ts';
import { parseAnswer, UndecodableAnswer } from './decode-answer.ts';
import { OUTBOUND_LIMITS } from './limits.ts';
import { CONNECTION_RESET } from './network-error.ts';
import type { Answer } from './outbound.ts';

/** Reports whether a status counts as success. Source: client-go rest transformResponse. */
export const isSuccess = (status: number): boolean => status >= 200 && status <= 206;

/** Returns the seconds in the header `Retry-After`, or undefined if it has no whole number. */
export function retryAfterSeconds({ headers }: Answer): number | undefined {
  const text = headers['retry-after'] ?? '';
  return /^[+-]?\d+$/.test(text) ? Math.max(0, Number(text)) : undefined;
}

/** Reports whether a review is retried after this outcome. Source: apiserver util/webhook DefaultShouldRetry. */
export function isTemporary(outcome: Answer | Error): boolean {
  if (outcome instanceof Error) return outcome.message.endsWith(CONNECTION_RESET);
  const { status } = outcome;
  if (isSuccess(status)) return false;
  const failure = failureIn(outcome);
  if (failure === undefined)
    return status === 429 || (status >= 500 && status !== 503) || (retryAfterSeconds(outcome) ?? 0) > 0;
  const reason = textAt(failure, 'reason');
  const code = failure['code'];
  const delay = at(failure, 'details', 'retryAfterSeconds');
  if (code === 429 || (typeof delay === 'number' && delay > 0)) return true;
  return reason === ''
    ? code === 500 || code === 504
    : ['InternalError', 'Timeout', 'TooManyRequests'].includes(reason);
}

const MESSAGES: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  409: 'the server reported a conflict',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
  504: 'the server was unable to return a response in the time allotted, but may still be processing the request',
};

/**
 * Returns the message for a response that is no success. It may quote the body. Source: apimachinery api/errors
 * NewGenericServerResponse.
 */
export function failureMessage(answer: Answer): string {
  const { status, body } = answer;
  if (status >= 300 && status < 400) return `the webhook answered with a redirect (${status}), which is not followed`;
  const shorten = (text: string): string => text.slice(0, OUTBOUND_LIMITS.shownCharacters).trim();
  const known = textAt(failureIn(answer), 'message') || MESSAGES[status];
  if (known !== undefined) return shorten(known);
  const shown = shorten(body);
  if (status >= 500)
    return `an error on the server (${JSON.stringify(shown)}) has prevented the request from succeeding`;
  if (shown !== '' && [403, 406, 415].includes(status)) return shown;
  return `the server responded with the status code ${status} but did not return more information`;
}

/** Returns the body if it is a Status that reports a failure. */
function failureIn({ body }: Answer): JsonObject | undefined {
  if (!body.startsWith('{')) return undefined;
  try {
    const status = parseAnswer(body, { apiVersion: 'v1', kind: 'Status' });
    return status['kind'] === 'Status' && status['status'] === 'Failure' ? status : undefined;
  } catch (error) {
    if (error instanceof UndecodableAnswer) return undefined;
    throw error;
  }
}
