import { hash } from 'node:crypto';
import { messageOf } from '../../base/error-message.ts';
import { tokenReviewStatus } from '../api/authentication/token-review.ts';
import { isArray, isObject, type JsonObject, textAt } from '../scheme/json.ts';
import { AnswerCache } from '../webhooks/answer-cache.ts';
import { askReview } from '../webhooks/ask.ts';
import type { WebhookServer } from '../webhooks/webhook-server.ts';
import type { AuthenticationResult, Authenticator, Credentials } from './authenticator.ts';
import { WEBHOOK_TIMEOUT_MS } from './limits.ts';

export interface TokenWebhookOptions {
  /** The version of the TokenReview. */
  readonly version: 'v1' | 'v1beta1';
  /** How long a response is cached, positive or negative; 0: it is not cached. */
  readonly cacheTtlMs: number;
  /** The audiences of a token when the webhook names none. */
  readonly apiAudiences: readonly string[];
  readonly onError: (what: string, error: unknown) => void;
}

/** Asks a webhook which user a bearer token belongs to. Source: apiserver plugin/pkg/authenticator/token/webhook. */
export function tokenWebhook(server: WebhookServer, options: TokenWebhookOptions): Authenticator {
  const { version, cacheTtlMs, apiAudiences, onError } = options;
  const answers = new AnswerCache<AuthenticationResult>(() => cacheTtlMs);
  const ask = async (token: string, audiences: readonly string[]): Promise<AuthenticationResult> => {
    const spec = { token, ...(audiences.length === 0 ? {} : { audiences: [...audiences] }) };
    const review = {
      kind: 'TokenReview',
      apiVersion: `authentication.k8s.io/${version}`,
      metadata: {},
      spec,
      status: { user: {} },
    };
    const status = await askReview(server, review, { timeoutMs: WEBHOOK_TIMEOUT_MS, status: tokenReviewStatus });
    const named = texts(status['audiences']);
    const good = audiences.filter((one) => (named.length === 0 ? apiAudiences : named).includes(one));
    if (good.length === 0 && audiences.length > 0) return { type: 'none' };
    if (status['authenticated'] !== true) {
      const why = textAt(status, 'error');
      return why === '' ? { type: 'none' } : { type: 'rejected', why };
    }
    return { type: 'user', user: userOf(status['user']), audiences: good };
  };
  return {
    name: 'webhook',
    async authenticate({ bearerToken: token }: Credentials, audiences): Promise<AuthenticationResult> {
      if (token === undefined) return { type: 'none' };
      // Hash the token, so that it cannot be read from the process's memory.
      const key = hash('sha256', JSON.stringify([token, audiences]), 'base64');
      try {
        return await answers.get(key, () => ask(token, audiences));
      } catch (error) {
        onError('the authentication webhook did not respond', error);
        return { type: 'rejected', why: messageOf(error) };
      }
    },
  };
}

function userOf(user: JsonObject[string]) {
  const extra = isObject(user) ? user['extra'] : undefined;
  return {
    name: textAt(user, 'username'),
    uid: textAt(user, 'uid'),
    groups: texts(isObject(user) ? user['groups'] : undefined),
    extra: Object.fromEntries(
      Object.entries(isObject(extra) ? extra : {}).map(([key, values]) => [key, texts(values)]),
    ),
  };
}

const texts = (value: JsonObject[string]): readonly string[] =>
  isArray(value) ? value.filter((one): one is string => typeof one === 'string') : [];
