import { messageOf } from '../../base/error-message.ts';
import type { Endpoint } from '../filters/exchange.ts';
import { bytesReply, type Headers, type Reply, textReply } from '../handlers/reply.ts';
import { Announcer, type AnnouncerParts, type Verdict } from './announcer.ts';
import type { HealthIndicators } from './health-indicators.ts';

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
}

export interface HealthParts extends HealthChecks, AnnouncerParts {
  readonly indicators: HealthIndicators;
  /** Returns the contents of /metrics/slis, which cover all processes of the server. */
  readonly scrapeIndicators: () => Promise<string>;
  /** Returns additional headers for /readyz, after its checks have run. */
  readonly readyHeaders?: (() => Headers) | undefined;
}

const PATHS = /^\/(healthz|livez|readyz)(?:\/(.+))?$/;
const NO_CACHE = { 'cache-control': 'no-cache, private' };

/** Serves /healthz, /livez, /readyz, each of their checks, and /metrics/slis. Source: apiserver pkg/server/healthz. */
export function health(parts: HealthParts): Endpoint {
  const { live, healthy = [], ready, readyHeaders, indicators } = parts;
  const announcer = new Announcer(() => judgeReadiness(parts), parts);
  return async (exchange) => {
    const { info, query } = exchange;
    if (info.path === '/metrics/slis')
      return bytesReply(200, indicators.registry.contentType, await parts.scrapeIndicators());
    const [, type, name] = PATHS.exec(info.path) ?? [];
    if (type === undefined) return undefined;
    const stream = exchange.isLongRunning ? announcer.open(exchange) : undefined;
    if (stream !== undefined) return stream;
    const checks = type === 'livez' ? live : [...live, ...healthy, ...(type === 'readyz' ? ready : [])];
    if (name !== undefined) return answerOne(checks.find((check) => check.name === name));
    const reply = await answerAll(checks, { type, query, indicators });
    return type === 'readyz' ? { ...reply, headers: { ...reply.headers, ...readyHeaders?.() } } : reply;
  };
}

async function judgeReadiness({ live, healthy = [], ready, readyHeaders, indicators }: HealthParts): Promise<Verdict> {
  const checks = [...live, ...healthy, ...ready];
  const lines = await Promise.all(checks.map((check) => runCheck(check, { type: 'readyz', indicators })));
  const text = lines.filter(isFailure).join('\n');
  return { status: text === '' ? 200 : 500, text, headers: readyHeaders?.() ?? {} };
}

interface Run {
  readonly type: string;
  readonly indicators: HealthIndicators;
}

/** Returns the check's line. Anonymous users may read it, so the reason is only shown at the path of the check. */
async function runCheck(check: HealthCheck, { type, indicators }: Run): Promise<string> {
  const { name } = check;
  const isHealthy = (await problemOf(check)) === undefined;
  indicators.observe({ name, type, isHealthy });
  return isHealthy ? `[+]${name} ok` : `[-]${name} failed: reason withheld`;
}

const isFailure = (line: string): boolean => line.startsWith('[-]');

async function answerAll(
  checks: readonly HealthCheck[],
  run: Run & { readonly query: URLSearchParams },
): Promise<Reply> {
  const { type, query } = run;
  const excluded = new Set(query.getAll('exclude').flatMap((text) => text.split(',')));
  const lines = await Promise.all(
    checks.map((check) => {
      const { name, group = name } = check;
      return excluded.has(name) || excluded.has(group) ? `[+]${name} excluded: ok` : runCheck(check, run);
    }),
  );
  const failed = lines.some(isFailure);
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
