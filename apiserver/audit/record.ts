import type { AuditTrail, RequestInfo, UserInfo } from '../request.ts';
import { readJson, writeJson } from '../scheme/exact-json.ts';
import { isArray, isObject, type Json, type JsonObject, textAt } from '../scheme/json.ts';
import type { AuditEvent, ObjectRef } from './event.ts';
import type { AuditRule, AuditStage } from './rules.ts';
import type { AuditSink } from './sink.ts';

/** The facts that are known when a request arrives. */
export type RequestFacts = Pick<
  AuditEvent,
  'auditId' | 'requestUri' | 'verb' | 'user' | 'sourceIps' | 'userAgent' | 'receivedAt'
> & { readonly info: RequestInfo };

/** The audit record of one request, from the point at which its rule is known. */
export class AuditRecord implements AuditTrail {
  readonly rule: AuditRule;
  readonly #facts: RequestFacts;
  readonly #sink: AuditSink;
  readonly #annotations: Record<string, string> = {};
  #impersonated: UserInfo | undefined;
  #impersonationConstraint = '';
  #object: ObjectRef | undefined;
  #status: JsonObject | undefined;
  #requestObject: Buffer | undefined;
  #responseObject: Buffer | undefined;

  constructor(rule: AuditRule, facts: RequestFacts, sink: AuditSink) {
    this.rule = rule;
    this.#facts = facts;
    this.#sink = sink;
    this.#object = objectOf(facts.info);
  }

  get recordsBodies(): boolean {
    return this.rule.level === 'Request' || this.rule.level === 'RequestResponse';
  }

  annotate(name: string, value: string): void {
    this.#annotations[name] ??= value;
  }

  requestObject(object: Json): void {
    const metadata = isObject(object) ? object['metadata'] : undefined;
    const known = this.#object;
    if (isObject(metadata) && known !== undefined) {
      const either = (field: 'namespace' | 'name' | 'uid' | 'resourceVersion') =>
        known[field] || textAt(metadata, field);
      this.#object = {
        ...known,
        namespace: either('namespace'),
        name: either('name'),
        uid: either('uid'),
        resourceVersion: either('resourceVersion'),
      };
    }
    if (this.recordsBodies) this.#requestObject = Buffer.from(writeJson(this.#kept(object)));
  }

  /** Records that the request continues as another user. */
  impersonates(user: UserInfo, constraint: string): void {
    this.#impersonationConstraint = constraint;
    this.#impersonated = user;
  }

  /** Records the response. `document` is its JSON if it is an API object. */
  answered(code: number, document: Buffer | undefined): void {
    const isStatus = document?.subarray(0, STATUS.length).equals(STATUS) === true;
    this.#status = { ...(isStatus ? statusOf(document) : {}), code };
    if (this.rule.level !== 'RequestResponse' || document === undefined) return;
    this.#responseObject = this.rule.omitManagedFields
      ? Buffer.from(writeJson(this.#kept(readJson(document.toString('utf8')))))
      : document.subarray(0, document.at(-1) === NEWLINE ? -1 : undefined);
  }

  /** Resolves when the request may proceed, or to false if it must not be served. */
  async reach(stage: AuditStage): Promise<boolean> {
    if (this.rule.level === 'None' || this.rule.omitStages.includes(stage)) return true;
    const { info: _, ...facts } = this.#facts;
    const event: AuditEvent = {
      ...facts,
      level: this.rule.level,
      stage,
      impersonatedUser: this.#impersonated,
      impersonationConstraint: this.#impersonationConstraint,
      object: this.#object,
      status: this.#status,
      requestObject: this.#requestObject,
      responseObject: this.#responseObject,
      stageAt: stage === 'RequestReceived' ? facts.receivedAt : microTime(),
      annotations: { ...this.#annotations },
    };
    return this.#sink.record([event]);
  }

  #kept(value: Json): Json {
    return this.rule.omitManagedFields ? withoutManagers(value) : value;
  }
}

const STATUS = Buffer.from('{"kind":"Status","apiVersion":"v1",');
const NEWLINE = 0x0a;

/** Formats a time as RFC 3339 with microseconds. */
export function microTime(): string {
  const microseconds = Math.floor((performance.timeOrigin + performance.now()) * 1_000);
  const whole = new Date(Math.floor(microseconds / 1_000)).toISOString().slice(0, -1);
  return `${whole}${String(microseconds % 1_000).padStart(3, '0')}Z`;
}

function objectOf(info: RequestInfo): ObjectRef | undefined {
  if (!info.isResourceRequest) return undefined;
  const { resource, namespace, name, group: apiGroup, version: apiVersion, subresource } = info;
  return { resource, namespace, name, uid: '', apiGroup, apiVersion, resourceVersion: '', subresource };
}

function statusOf(document: Buffer): JsonObject {
  const { status, message, reason, details } = readJson(document.toString('utf8')) as JsonObject;
  return Object.fromEntries(
    Object.entries({ status, message, reason, details }).filter(([, value]) => value !== undefined),
  ) as JsonObject;
}

/** Returns a copy of an object, list or table without managedFields. */
function withoutManagers(value: Json): Json {
  if (!isObject(value)) return value;
  const { metadata, items, rows, object } = value;
  const without = (list: Json[]): Json[] => list.map(withoutManagers);
  return {
    ...value,
    ...(isObject(metadata) && 'managedFields' in metadata ? { metadata: omitted(metadata) } : {}),
    ...(isArray(items) ? { items: without(items) } : {}),
    ...(isArray(rows) ? { rows: without(rows) } : {}),
    ...(isObject(object) && value['cells'] !== undefined ? { object: withoutManagers(object) } : {}),
  };
}

function omitted({ managedFields: _, ...metadata }: JsonObject): JsonObject {
  return metadata;
}
