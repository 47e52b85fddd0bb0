import type { AuditLog, AuditSettings } from '../../../../apiserver/audit/audit-log.ts';
import type { AuditEvent } from '../../../../apiserver/audit/event.ts';
import type { RequestFacts } from '../../../../apiserver/audit/record.ts';
import { parseRequest } from '../../../../apiserver/filters/request-info.ts';
import type { Host } from '../../../host/host.ts';
import { MASTER_LIMITS } from '../limits.ts';

/** The annotations of an event, without their prefix. */
export type Details = Readonly<Record<string, string>>;

/** An operation on the masters, described as a request for a non-resource URL. */
export interface Operation extends Omit<RequestFacts, 'info'> {
  readonly details: Details;
  /** An HTTP status and the reason of a failure. Absent when the operation begins. */
  readonly result?: { readonly code: number; readonly message?: string };
}

const ANNOTATION_PREFIX = 'masters.keelson/';
/** The secret parts of the tokens of masters and of nodes. */
const SECRETS = /(?<=\b[0-9a-f]{8}\.)[0-9a-f]{32}\b|(?<=\b[a-z0-9]{6}\.)[a-z0-9]{16}\b/gi;

/** Returns the id and the time of an operation that begins now. */
export const stamp = ({
  random,
  clock,
}: Pick<Host, 'random' | 'clock'>): Pick<Operation, 'auditId' | 'receivedAt'> => ({
  auditId: random.uuid(),
  receivedAt: new Date(clock.wallMs()).toISOString().replace('Z', '000Z'),
});

/** Shortens a text from outside, and removes the secrets of tokens from it. */
export const redact = (text: string): string => text.replace(SECRETS, '***').slice(0, MASTER_LIMITS.auditTextChars);

/** Records one stage of an operation under the policy. Resolves to false if `blocking-strict` could not record it. */
export function recordOperation(audit: AuditLog, { details, result, ...facts }: Operation): Promise<boolean> {
  const { info } = parseRequest(facts.verb, facts.requestUri, new URLSearchParams());
  const record = audit.begin({ ...facts, info });
  for (const [name, value] of Object.entries(details)) record.annotate(ANNOTATION_PREFIX + name, value);
  if (result === undefined) return record.reach('RequestReceived');
  const status = { kind: 'Status', apiVersion: 'v1', status: result.code < 300 ? 'Success' : 'Failure', ...result };
  record.answered(result.code, Buffer.from(JSON.stringify(status)));
  return record.reach('ResponseComplete');
}

/** Returns settings that omit the bodies of a request that carries a node's token, at every level. */
export const withoutNodeTokens = (settings: AuditSettings): AuditSettings => ({
  ...settings,
  openSink: (onLoss) => {
    const sink = settings.openSink(onLoss);
    return { record: (events) => sink.record(events.map(withoutToken)), close: () => sink.close() };
  },
});

function withoutToken(event: AuditEvent): AuditEvent {
  const { object, requestObject, responseObject } = event;
  if (object?.resource !== 'secrets' || !['kube-system', ''].includes(object.namespace)) return event;
  // The annotations of a mutating webhook quote its patch.
  const hasToken = (text: Buffer | string | undefined): boolean => text?.includes('token-secret') === true;
  if (![requestObject, responseObject].some(hasToken)) return event;
  const annotations = Object.fromEntries(Object.entries(event.annotations).filter(([, text]) => !hasToken(text)));
  annotations[`${ANNOTATION_PREFIX}bodies-omitted`] = 'true';
  return { ...event, requestObject: undefined, responseObject: undefined, annotations };
}
