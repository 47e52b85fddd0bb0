import { setTimeout as pause } from 'node:timers/promises';
import { isSuccess } from '../webhooks/answer-status.ts';
import type { WebhookServer } from '../webhooks/webhook-server.ts';
import { encodeEvent } from './event.ts';
import { AUDIT_LIMITS } from './limits.ts';
import type { AuditSink, OnLoss } from './sink.ts';

const HEAD = Buffer.from('{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[');
const COMMA = Buffer.from(',');
const TAIL = Buffer.from(']}');

/**
 * Posts events as an EventList. After any failure the request is repeated a few times, after pauses that grow; then the
 * events are lost. Source: apiserver plugin/pkg/audit/webhook.
 */
export function webhookSink(
  server: WebhookServer,
  { initialBackoffMs, onLoss }: { readonly initialBackoffMs: number; readonly onLoss: OnLoss },
): AuditSink {
  const closed = new AbortController();
  const post = async (body: Buffer): Promise<void> => {
    for (let attempt = 1, waitMs = initialBackoffMs; ; attempt++) {
      try {
        const { status } = await server.post(body, AUDIT_LIMITS.webhookTimeoutMs);
        if (isSuccess(status)) return;
        throw new Error(`the webhook answered with status ${status}`);
      } catch (error) {
        if (attempt === AUDIT_LIMITS.webhookAttempts || closed.signal.aborted) throw error;
        const jitter = 1 + Math.random() * AUDIT_LIMITS.backoffJitter;
        await pause(waitMs * jitter, undefined, { signal: closed.signal, ref: false }).catch(() => undefined);
        waitMs *= AUDIT_LIMITS.backoffFactor;
      }
    }
  };
  return {
    record: async (events) => {
      const items = events.flatMap((event, index) => [
        ...(index === 0 ? [] : [COMMA]),
        encodeEvent(event, { isTyped: false }),
      ]);
      try {
        await post(Buffer.concat([HEAD, ...items, TAIL]));
        return true;
      } catch (error) {
        onLoss('webhook', error, events.length);
        return false;
      }
    },
    close: async () => {
      closed.abort();
      server.close();
    },
  };
}
