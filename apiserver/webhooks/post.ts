import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { basicCredentials } from '../../net/proxy.ts';
import { retryAfterSeconds } from './answer-status.ts';
import { OUTBOUND_LIMITS } from './limits.ts';
import { type Answer, type Call, CallFailure, call, type Peer } from './outbound.ts';

/** Real time, as for the calls themselves. A pause does not keep the process alive. */
const BACKGROUND: Pick<Clock, 'after'> = {
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs).unref();
    return () => clearTimeout(timer);
  },
};

/** A webhook, and how to connect to it. */
export interface PostTarget extends Peer {
  readonly url: URL;
  /** The origin as errors show it. Default: that of `url`. */
  readonly shownOrigin?: string | undefined;
  /** The header `Authorization`, unless the URL has credentials. */
  readonly authorization?: string | undefined;
}

/**
 * Posts JSON to a webhook and returns the response, whatever its status. A 429 or 5xx with `Retry-After` is repeated
 * while time remains. Errors: CallFailure. Source: client-go rest Request.Do.
 */
export async function postJson(
  target: PostTarget,
  body: Buffer | string,
  options: Pick<Call, 'timeoutMs' | 'signal'> & Partial<Pick<Call, 'headers'>>,
): Promise<Answer> {
  const authorization = basicCredentials(target.url) ?? target.authorization;
  const headers = {
    'content-type': 'application/json',
    accept: 'application/json, */*',
    ...options.headers,
    ...(authorization ? { authorization } : {}),
  };
  const path = pathOf(target, options.timeoutMs);
  const request = { ...options, method: 'POST', path, headers, body, maxAnswerBytes: OUTBOUND_LIMITS.answerBytes };
  const deadlineMs = performance.now() + options.timeoutMs;
  const leftMs = (): number => Math.max(1, Math.ceil(deadlineMs - performance.now()));
  for (let repeats = 0; ; repeats++) {
    const answer = await call(target.url, target, { ...request, timeoutMs: leftMs() }).catch((error: CallFailure) => {
      throw new CallFailure(`${describePost(target, options.timeoutMs)}: ${error.message}`, error);
    });
    const seconds = answer.status === 429 || answer.status >= 500 ? retryAfterSeconds(answer) : undefined;
    if (seconds === undefined || repeats === OUTBOUND_LIMITS.repeats || seconds * 1_000 >= leftMs()) return answer;
    // After a cancellation, the next call reports it.
    await sleep(BACKGROUND, seconds * 1_000, options.signal);
  }
}

/** Returns the start of the message for a failed post. It has no credentials. */
export const describePost = (target: PostTarget, timeoutMs: number): string =>
  `Post ${JSON.stringify(`${target.shownOrigin ?? target.url.origin}${pathOf(target, timeoutMs)}`)}`;

const pathOf = ({ url }: PostTarget, timeoutMs: number): string =>
  `${url.pathname}?timeout=${Math.ceil(timeoutMs / 1_000)}s`;
