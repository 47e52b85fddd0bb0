import type { Registry as MetricsRegistry } from 'prom-client';
import type { Logger } from '../../io/interfaces.ts';
import { internalError } from '../errors.ts';
import { AuditMetrics } from './metrics.ts';
import { AuditRecord, type RequestFacts } from './record.ts';
import type { AuditRules } from './rules.ts';
import type { AuditSink, OnLoss } from './sink.ts';

/** How requests are recorded, and where. */
export interface AuditSettings {
  readonly rules: AuditRules;
  readonly openSink: (onLoss: OnLoss) => AuditSink;
}

/** The audit log of one API server. */
export class AuditLog {
  readonly metrics: AuditMetrics;
  readonly #rules: AuditRules;
  readonly #sink: AuditSink;

  constructor(
    { rules, openSink }: AuditSettings,
    parts: { readonly metrics: MetricsRegistry; readonly logger: Logger },
  ) {
    this.metrics = new AuditMetrics(parts.metrics);
    this.#rules = rules;
    const logLost = rateLimited((fields) => parts.logger.error(fields, 'audit events are lost'));
    const sink = openSink((plugin, error, events) => {
      this.metrics.lost(plugin, events);
      logLost({ plugin, events, err: error });
    });
    this.#sink = {
      record: (events) => {
        this.metrics.event(events.length);
        return sink.record(events);
      },
      close: () => sink.close(),
    };
  }

  /** Begins the record of a request, at the level that the policy wants. */
  begin(facts: RequestFacts): AuditRecord {
    const rule = this.#rules(facts.info, facts.user);
    this.metrics.level(rule.level);
    return new AuditRecord(rule, facts, this.#sink);
  }

  /** Records the arrival of a request. Errors: ApiError 500 in blocking-strict mode, if the event was not stored. */
  async receive(record: AuditRecord): Promise<void> {
    if (await record.reach('RequestReceived')) return;
    this.metrics.rejected();
    throw internalError('failed to store audit event');
  }

  close(): Promise<void> {
    return this.#sink.close();
  }
}

/** A full disk must not fill the server's own log, too. */
function rateLimited(log: (fields: object) => void): (fields: object) => void {
  let loggedAtMs = Number.NEGATIVE_INFINITY;
  return (fields) => {
    if (performance.now() - loggedAtMs < 10_000) return;
    loggedAtMs = performance.now();
    log(fields);
  };
}
