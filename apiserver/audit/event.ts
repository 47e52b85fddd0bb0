import { goQuoted } from '../errors.ts';
import type { UserInfo } from '../request.ts';
import type { JsonObject } from '../scheme/json.ts';
import type { AuditLevel, AuditStage } from './rules.ts';

/** The object that a request is about. */
export interface ObjectRef {
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly apiGroup: string;
  readonly apiVersion: string;
  readonly resourceVersion: string;
  readonly subresource: string;
}

/** One stage of one request. Source: Event of audit.k8s.io/v1. */
export interface AuditEvent {
  readonly level: AuditLevel;
  readonly auditId: string;
  readonly stage: AuditStage;
  readonly requestUri: string;
  readonly verb: string;
  /** The user, or undefined if the request was not authenticated. */
  readonly user: UserInfo | undefined;
  readonly impersonatedUser: UserInfo | undefined;
  /** The verb that allowed a constrained impersonation. */
  readonly impersonationConstraint?: string;
  readonly sourceIps: readonly string[];
  readonly userAgent: string;
  /** Undefined for non-resource paths. */
  readonly object: ObjectRef | undefined;
  /** The fields of the response's Status, or only its code. */
  readonly status: JsonObject | undefined;
  /** Encoded JSON, present only at the levels that record them. */
  readonly requestObject: Buffer | undefined;
  readonly responseObject: Buffer | undefined;
  /** RFC 3339 with microseconds. */
  readonly receivedAt: string;
  readonly stageAt: string;
  readonly annotations: Readonly<Record<string, string>>;
}

/**
 * Encodes the event as JSON, with its fields in kube-apiserver's order; the bodies are spliced in as they are. Without
 * `isTyped` it is an item of an EventList.
 */
export function encodeEvent(event: AuditEvent, { isTyped }: { readonly isTyped: boolean }): Buffer {
  const { requestObject, responseObject, annotations, impersonationConstraint = '' } = event;
  const head = JSON.stringify({
    ...(isTyped ? { kind: 'Event', apiVersion: 'audit.k8s.io/v1' } : {}),
    level: event.level,
    auditID: event.auditId,
    stage: event.stage,
    requestURI: event.requestUri,
    verb: event.verb,
    user: event.user === undefined ? {} : userOf(event.user),
    ...(event.impersonatedUser === undefined ? {} : { impersonatedUser: userOf(event.impersonatedUser) }),
    ...(impersonationConstraint === '' ? {} : { authenticationMetadata: { impersonationConstraint } }),
    ...(event.sourceIps.length === 0 ? {} : { sourceIPs: event.sourceIps }),
    ...(event.userAgent === '' ? {} : { userAgent: event.userAgent }),
    ...(event.object === undefined ? {} : { objectRef: withoutEmpty(event.object) }),
    ...(event.status === undefined ? {} : { responseStatus: { metadata: {}, ...event.status } }),
  });
  const tail = JSON.stringify({
    requestReceivedTimestamp: event.receivedAt,
    stageTimestamp: event.stageAt,
    ...(Object.keys(annotations).length === 0 ? {} : { annotations: sorted(annotations) }),
  });
  return Buffer.concat([
    Buffer.from(head.slice(0, -1)),
    ...(requestObject === undefined ? [] : [REQUEST, requestObject]),
    ...(responseObject === undefined ? [] : [RESPONSE, responseObject]),
    Buffer.from(`,${tail.slice(1)}`),
  ]);
}
const REQUEST = Buffer.from(',"requestObject":');
const RESPONSE = Buffer.from(',"responseObject":');

const userOf = ({ name, uid, groups, extra }: UserInfo): JsonObject => ({
  username: name,
  ...(uid === '' ? {} : { uid }),
  ...(groups.length === 0 ? {} : { groups: [...groups] }),
  ...(Object.keys(extra).length === 0 ? {} : { extra: extra as JsonObject }),
});

const withoutEmpty = (object: ObjectRef): object =>
  Object.fromEntries(
    (['resource', 'namespace', 'name', 'uid', 'apiGroup', 'apiVersion', 'resourceVersion', 'subresource'] as const)
      .map((field) => [field, object[field]] as const)
      .filter(([, value]) => value !== ''),
  );

const sorted = (annotations: Readonly<Record<string, string>>): object =>
  Object.fromEntries(Object.entries(annotations).sort(([a], [b]) => (a < b ? -1 : 1)));

/** Formats the event as one line of --audit-log-format=legacy. Source: apiserver audit/format.go. */
export function legacyLine(event: AuditEvent): string {
  const { user, impersonatedUser: other } = event;
  const quoted = (texts: readonly string[]): string => texts.map(goQuoted).join(',');
  const fields: readonly (readonly [string, string])[] = [
    ['id', event.auditId],
    ['stage', event.stage],
    ['ip', event.sourceIps[0] ?? '<unknown>'],
    ['method', event.verb],
    ['user', user?.name || '<none>'],
    ['groups', user === undefined || user.groups.length === 0 ? '<none>' : quoted(user.groups)],
    ['as', other === undefined ? '<self>' : other.name],
    ['asgroups', other === undefined ? '<lookup>' : quoted(other.groups)],
    ['user-agent', event.userAgent],
    ['namespace', event.object?.namespace || '<none>'],
    ['uri', event.requestUri],
  ];
  const response = event.status === undefined ? '<deferred>' : String(event.status['code'] ?? 0);
  return `${event.receivedAt} AUDIT: ${fields.map(([name, value]) => `${name}=${goQuoted(value)}`).join(' ')} response="${response}"`;
}
