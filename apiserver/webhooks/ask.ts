import { setTimeout as pause } from 'node:timers/promises';
import { isObject, type JsonObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { isSuccess, isTemporary } from './answer-status.ts';
import { decodePart, parseAnswer } from './decode-answer.ts';
import type { Answer } from './outbound.ts';
import type { WebhookServer } from './webhook-server.ts';

/**
 * The request and retry settings of a review. Source: apiserver util/webhook/webhook.go; server/options
 * DefaultAuthWebhookRetryBackoff.
 */
export interface AskOptions {
  readonly timeoutMs: number;
  /** The shape of the response's `status`. */
  readonly status: Schema;
  /** The delay before the first retry, which then grows. Default: half a second. */
  readonly backoffMs?: number;
}

const ATTEMPTS = 5;
const FACTOR = 1.5;
const JITTER = 0.2;

/**
 * Posts a review (TokenReview, SubjectAccessReview) and returns the `status` of the response. Temporary errors are
 * retried. Errors: Error, when there is no usable response.
 */
export async function askReview(server: WebhookServer, review: JsonObject, options: AskOptions): Promise<JsonObject> {
  const body = JSON.stringify(review);
  const deadlineMs = performance.now() + options.timeoutMs;
  let waitMs = options.backoffMs ?? 500;
  for (let attempt = 1; ; attempt++) {
    const leftMs = Math.max(1, deadlineMs - performance.now());
    const answer = await server.post(body, leftMs).catch((error: NodeJS.ErrnoException) => error);
    const isLast = attempt === ATTEMPTS || performance.now() + waitMs >= deadlineMs;
    if (isLast || !isTemporary(answer)) return statusOf(answer, review, options.status);
    await pause(waitMs * (1 + Math.random() * JITTER), undefined, { ref: false });
    waitMs *= FACTOR;
  }
}

function statusOf(answer: Answer | Error, asked: JsonObject, shape: Schema): JsonObject {
  if (answer instanceof Error) throw answer;
  // The body is not quoted, because it may repeat the token under review.
  if (!isSuccess(answer.status)) throw new Error(`the webhook answered with status ${answer.status}`);
  const { metadata, spec, status } = parseAnswer(answer.body, asked);
  if (!isObject(metadata ?? {}) || !isObject(spec ?? {}))
    throw new Error('the metadata or spec of the answer is malformed');
  return decodePart<JsonObject>(status, shape) ?? {};
}
