import { Counter, Gauge, Registry } from 'prom-client';
import { messageOf } from '../../base/error-message.ts';
import type { Endpoint } from '../filters/exchange.ts';
import { bytesReply, type Headers, type Reply, textReply } from '../handlers/reply.ts';

/** One named health check. */
export interface HealthCheck {
  readonly name: string;
  /** The name of another check whose exclusion also excludes this one. */
  readonly group?: string;
  /** Rejects, or resolves to the reason, when the check fails. */
  check(): Promise<undefined | string>;
}

export interface HealthChecks {
  /** The checks of /livez. */
  readonly live: readonly HealthCheck[];
  /** The checks that /healthz has in addition: a restart would not help. */
  readonly healthy?: readonly HealthCheck[];
  /** The checks that /readyz has in addition to those. */
  readonly ready: readonly HealthCheck[];
  /** Returns additional headers for /readyz, after its checks have run. */
  readonly readyHeaders?: (() => Headers) | undefined;
}

const PATHS = /^\/(healthz|livez|readyz)(?:\/(.+))?$/;
const NO_CACHE = { 'cache-control': 'no-cache, private' };

/** Serves /healthz, /livez, /readyz, each of their checks, and /metrics/slis. Source: apiserver pkg/server/healthz. */
export function health({ live, healthy = [], ready, readyHeaders }: HealthChecks): Endpoint {
  const { registry, observe } = indicators();
  return async ({ info: { path }, query }) => {
    if (path === '/metrics/slis') return bytesReply(200, registry.contentType, await registry.metrics());
    const [, type, name] = PATHS.exec(path) ?? [];
    if (type === undefined) return undefined;
    const checks = type === 'livez' ? live : [...live, ...healthy, ...(type === 'readyz' ? ready : [])];
    if (name !== undefined) return answerOne(checks.find((check) => check.name === name));
    const reply = await answerAll(checks, { type, query, observe });
    return type === 'readyz' ? { ...reply, headers: { ...reply.headers, ...readyHeaders?.() } } : reply;
  };
}

type Observe = (labels: { readonly name: string; readonly type: string }, isHealthy: boolean) => void;

/** The service level indicators: the latest result of each check, and how often it had each result. */
function indicators(): { readonly registry: Registry; readonly observe: Observe } {
  const registry = new Registry();
  const latest = new Gauge({
    name: 'kubernetes_healthcheck',
    help: 'Whether a health check passed when it last ran.',
    labelNames: ['name', 'type'],
    registers: [registry],
  });
  const total = new Counter({
    name: 'kubernetes_healthchecks_total',
    help: 'Runs of a health check, by result.',
    labelNames: ['name', 'status', 'type'],
    registers: [registry],
  });
  const observe: Observe = ({ name, type }, isHealthy) => {
    latest.set({ name, type }, Number(isHealthy));
    total.inc({ name, status: isHealthy ? 'success' : 'error', type });
  };
  return { registry, observe };
}

async function answerAll(
  checks: readonly HealthCheck[],
  { type, query, observe }: { readonly type: string; readonly query: URLSearchParams; readonly observe: Observe },
): Promise<Reply> {
  const excluded = new Set(query.getAll('exclude').flatMap((text) => text.split(',')));
  const lines = await Promise.all(
    checks.map(async (check) => {
      const { name, group = name } = check;
      if (excluded.has(name) || excluded.has(group)) return `[+]${name} excluded: ok`;
      const isHealthy = (await problemOf(check)) === undefined;
      observe({ name, type }, isHealthy);
      // Anonymous users may read this, so the reason is only shown at the path of the check.
      return isHealthy ? `[+]${name} ok` : `[-]${name} failed: reason withheld`;
    }),
  );
  const failed = lines.some((line) => line.startsWith('[-]'));
  if (!failed && !query.has('verbose')) return textReply(200, 'ok', NO_CACHE);
  const unknown = [...excluded]
    .filter((name) => !checks.some((check) => check.name === name))
    .sort()
    .map((name) => JSON.stringify(name));
  if (unknown.length > 0)
    lines.push(`warn: some health checks cannot be excluded: no matches for ${unknown.join(',')}`);
  return textReply(
    failed ? 500 : 200,
    `${lines.join('\n')}\n${type} check ${failed ? 'failed' : 'passed'}\n`,
    NO_CACHE,
  );
}

async function answerOne(check: HealthCheck | undefined): Promise<Reply> {
  if (check === undefined) return textReply(404, '404 page not found\n');
  const problem = await problemOf(check);
  return problem === undefined
    ? textReply(200, 'ok', NO_CACHE)
    : textReply(500, `internal server error: ${problem}\n`, NO_CACHE);
}

async function problemOf(check: HealthCheck): Promise<string | undefined> {
  try {
    return await check.check();
  } catch (error) {
    return messageOf(error);
  }
}

/** Runs the checks of /readyz, and returns the name and the reason of the first that fails. */
export async function findUnready({ live, healthy = [], ready }: HealthChecks): Promise<string | undefined> {
  const checks = [...live, ...healthy, ...ready];
  const problems = await Promise.all(checks.map(problemOf));
  const first = problems.findIndex((problem) => problem !== undefined);
  return first < 0 ? undefined : `the check ${checks[first]?.name} fails (${problems[first]})`;
}
