import { Counter, Gauge, Registry } from 'prom-client';

/** The service level indicators: the latest result of each health check, and how often it had each result. */
export class HealthIndicators {
  readonly registry = new Registry();
  readonly #latest = new Gauge({
    name: 'kubernetes_healthcheck',
    help: 'Whether a health check passed when it last ran.',
    labelNames: ['name', 'type'],
    registers: [this.registry],
  });
  readonly #total = new Counter({
    name: 'kubernetes_healthchecks_total',
    help: 'Runs of a health check, by result.',
    labelNames: ['name', 'status', 'type'],
    registers: [this.registry],
  });

  observe({ name, type, isHealthy }: { name: string; type: string; isHealthy: boolean }): void {
    this.#latest.set({ name, type }, Number(isHealthy));
    this.#total.inc({ name, status: isHealthy ? 'success' : 'error', type });
  }
}
