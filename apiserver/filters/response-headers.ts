import type { Headers } from '../handlers/reply.ts';
import type { Filter } from './exchange.ts';

/** Adds the common response headers: the audit ID, cache control, and the collected warnings. */
export const responseHeaders: Filter = async (exchange, next) => {
  const reply = await next(exchange);
  const warning = exchange.warnings.headers();
  const headers: Headers = {
    'audit-id': exchange.auditId,
    'cache-control': 'no-cache, private',
    ...exchange.headers,
    ...reply.headers,
    ...(warning.length === 0 ? {} : { warning }),
  };
  return { ...reply, headers };
};

/** Adds the Strict-Transport-Security header. */
export const strictTransport =
  (directives: string): Filter =>
  async (exchange, next) => {
    const reply = await next(exchange);
    return { ...reply, headers: { ...reply.headers, 'strict-transport-security': directives } };
  };
