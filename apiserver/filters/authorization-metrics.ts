import type { Registry as MetricsRegistry } from 'prom-client';
import type { Clock } from '../../io/interfaces.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { WebhookObserver } from '../authz/webhook.ts';
import { CallFailure } from '../webhooks/outbound.ts';
import { MetricRows, SERVER, type Tally } from './metric-rows.ts';

/** The metrics of authorizers. Their names come from the server's configuration, so their rows stay. */
export interface AuthorizationMetrics {
  /** Returns an authorizer that counts the decisions of the given one. */
  counted(authorizer: Authorizer, labels: { readonly name: string; readonly type: string }): Authorizer;
  observerOf(webhook: string): WebhookObserver;
}

/** Registers kube-apiserver's metrics of authorization. */
export function authorizationMetrics(registry: MetricsRegistry, clock: Clock): AuthorizationMetrics {
  const rows = new MetricRows(registry);
  const counter = (name: string, help: string, labelNames: readonly string[]) =>
    rows.counter({ name: `apiserver_authorization_${name}_total`, help, labelNames });
  const decisions = counter('decisions', 'Requests that an authorizer allowed or denied.', [
    'decision',
    'name',
    'type',
  ]);
  const excluded = counter('match_condition_exclusions', 'Requests that match conditions kept from a webhook.', [
    'name',
    'type',
  ]);
  const broken = counter('match_condition_evaluation_errors', 'Requests for which match conditions failed.', [
    'name',
    'type',
  ]);
  const calls = counter('webhook_evaluations', 'Reviews sent to an authorization webhook.', ['name', 'result']);
  const failedOpen = counter('webhook_evaluations_fail_open', 'Failed reviews that counted as no opinion.', [
    'name',
    'result',
  ]);
  const durations = rows.histogram({
    name: 'apiserver_authorization_webhook_duration_seconds',
    help: 'Latency of an authorization webhook, including retries.',
    labelNames: ['name', 'result'],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  });
  return {
    counted(authorizer, labels) {
      const tally = (decision: string): Tally => decisions(SERVER, { decision, ...labels });
      const tallies = { allow: tally('allowed'), deny: tally('denied'), 'no-opinion': undefined };
      return {
        ...authorizer,
        async authorize(attributes) {
          const result = await authorizer.authorize(attributes);
          tallies[result.decision]?.add();
          return result;
        },
      };
    },
    observerOf: (name) => ({
      excluded: () => excluded(SERVER, { name, type: 'Webhook' }).add(),
      conditionFailed: () => broken(SERVER, { name, type: 'Webhook' }).add(),
      async measure(review, { onFailure }) {
        const startedMs = clock.nowMs();
        const result = await review.then(
          () => 'success',
          (error: unknown) => (error instanceof CallFailure && error.isTimeout ? 'timeout' : 'error'),
        );
        const tookMs = clock.nowMs() - startedMs;
        calls(SERVER, { name, result }).add();
        durations(SERVER, { name, result }).observe(tookMs / 1000);
        if (result !== 'success' && onFailure === 'no-opinion') failedOpen(SERVER, { name, result }).add();
        return review;
      },
    }),
  };
}
