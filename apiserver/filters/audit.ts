import { isIP } from 'node:net';
import type { AuditLog } from '../audit/audit-log.ts';
import { AUDIT_LIMITS } from '../audit/limits.ts';
import { type AuditRecord, microTime } from '../audit/record.ts';
import type { ApiRequest } from '../handlers/api-request.ts';
import type { Reply } from '../handlers/reply.ts';
import type { UserInfo } from '../request.ts';
import type { Exchange, Filter } from './exchange.ts';

/**
 * Records responses in the audit log. It precedes every filter that can reject a request. Source: apiserver
 * endpoints/filters/audit.go.
 */
export const auditedAnswers =
  ({ audit }: { readonly audit?: AuditLog }): Filter =>
  async (exchange, next) => {
    if (audit === undefined) return next(exchange);
    exchange.receivedAt = microTime();
    const reply = await next(exchange);
    if (exchange.audit !== undefined) return recorded(exchange.audit, exchange, reply);
    // The request was not authenticated.
    const record = audit.begin(factsOf(exchange, undefined));
    if (record.rule.level === 'None') return reply;
    answered(record, reply);
    await record.reach('ResponseStarted');
    return reply;
  };

/**
 * Records the arrival of requests and determines their audit level. It follows authentication. Errors: ApiError 500 in
 * blocking-strict mode.
 */
export const auditedRequests =
  ({ audit }: { readonly audit?: AuditLog }): Filter =>
  async (exchange, next) => {
    if (audit === undefined) return next(exchange);
    const record = audit.begin(factsOf(exchange, exchange.user));
    exchange.audit = record;
    for (const [name, value] of Object.entries(exchange.annotations ?? {})) record.annotate(name, value);
    await audit.receive(record);
    return next(exchange);
  };

async function recorded(record: AuditRecord, exchange: Exchange, reply: Reply): Promise<Reply> {
  if (record.rule.level === 'None') return reply;
  answered(record, reply);
  const isOpen = reply.type === 'stream' || reply.type === 'tunnel';
  if (isOpen || exchange.isLongRunning) await record.reach('ResponseStarted');
  if (!isOpen) await record.reach('ResponseComplete');
  const completed = async (work: Promise<void>): Promise<void> => {
    try {
      await work;
    } finally {
      await record.reach('ResponseComplete');
    }
  };
  if (reply.type === 'stream') return { ...reply, run: (sink) => completed(reply.run(sink)) };
  if (reply.type === 'tunnel') return { ...reply, open: (client, early) => completed(reply.open(client, early)) };
  return reply;
}

function answered(record: AuditRecord, { status, document }: Reply): void {
  // Lists are assembled only if they are to be recorded.
  const isWanted = record.rule.level === 'RequestResponse';
  record.answered(status, typeof document !== 'function' ? document : isWanted ? document() : undefined);
}

function factsOf({ request, info, auditId, receivedAt }: Exchange, user: UserInfo | undefined) {
  const agent = request.headers['user-agent'] ?? '';
  const limit = AUDIT_LIMITS.userAgentChars;
  return {
    info,
    user,
    auditId,
    receivedAt,
    requestUri: request.url,
    verb: info.verb,
    sourceIps: sourceIps(request),
    userAgent: agent.length > limit ? `${agent.slice(0, limit)}...TRUNCATED` : agent,
  };
}

/**
 * Returns the source addresses: those from proxy headers, then the connection's. Source: apimachinery util/net
 * SourceIPs.
 */
function sourceIps({ headers, clientAddress }: ApiRequest): readonly string[] {
  const textOf = (name: string): string => String(headers[name] ?? '');
  const ips = textOf('x-forwarded-for')
    .split(',')
    .map((text) => text.trim())
    .filter((text) => isIP(text) !== 0);
  const real = textOf('x-real-ip');
  if (isIP(real) !== 0 && !ips.includes(real)) ips.push(real);
  const own = clientAddress.replace(/^::ffff:(?=\d+\.)/, '');
  return own === '' || ips.at(-1) === own ? ips : [...ips, own];
}
