import { Counter, type Registry as MetricsRegistry } from 'prom-client';

/** The metrics of the audit log, with kube-apiserver's names. Source: apiserver audit/metrics.go. */
export class AuditMetrics {
  readonly #events: Counter;
  readonly #errors: Counter<'plugin'>;
  readonly #levels: Counter<'level'>;
  readonly #rejected: Counter;

  constructor(registry: MetricsRegistry) {
    const registers = [registry];
    this.#events = new Counter({
      name: 'apiserver_audit_event_total',
      help: 'Number of audit events generated.',
      registers,
    });
    this.#errors = new Counter({
      name: 'apiserver_audit_error_total',
      help: 'Number of lost audit events, by the component that failed.',
      labelNames: ['plugin'],
      registers,
    });
    this.#levels = new Counter({
      name: 'apiserver_audit_level_total',
      help: 'Number of requests, by audit level.',
      labelNames: ['level'],
      registers,
    });
    this.#rejected = new Counter({
      name: 'apiserver_audit_requests_rejected_total',
      help: 'Number of requests rejected because they could not be recorded.',
      registers,
    });
  }

  event(events: number): void {
    this.#events.inc(events);
  }

  lost(plugin: string, events: number): void {
    this.#errors.inc({ plugin }, events);
  }

  level(level: string): void {
    this.#levels.inc({ level });
  }

  rejected(): void {
    this.#rejected.inc();
  }
}
