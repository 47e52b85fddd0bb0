import type { Json, JsonObject } from '../../../apiserver/scheme/json.ts';
import type { Release } from '../../../apiserver/scheme/releases.ts';

export const PATCH_TYPES = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
} as const;

/**
 * Changes of an object: a path (`spec.ports[0].port`, `metadata.labels`) and its new value; undefined removes what is
 * there.
 */
export type Changes = Readonly<Record<string, Json | undefined>>;

/** Any other request: a patch, a table, a selector. `{name}` in the path is the name of the object that exists. */
export interface RequestCase {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Below the collection: `/{name}/scale`, `?fieldSelector=…`. */
  readonly path: string;
  /** Another collection than the table's. */
  readonly at?: string;
  readonly type?: keyof typeof PATCH_TYPES;
  readonly body?: Json;
  readonly accept?: string;
}

/** One request of several on the same object. */
export interface Step {
  readonly verb: 'create' | 'update' | 'delete' | keyof typeof PATCH_TYPES;
  /** The field manager; absent: the client's program, `cases`. */
  readonly by?: string;
  /** The subresource: `/status`. */
  readonly at?: string;
  /** Further parameters: `force=true`. */
  readonly query?: string;
  /** The body is the table's base with these changes; of an update, the live object with them. */
  readonly changes?: Changes;
  /** The body is the named object with this in it and nothing else. */
  readonly state?: JsonObject;
  /** The whole body. */
  readonly body?: Json;
}

/** Expressions about one value, judged as rules of CRDs. */
export interface RuleCases {
  readonly schema: JsonObject;
  readonly value: Json;
  readonly expressions: readonly string[];
  /**
   * Nests the value in two lists of this length, so that the rejection of the schema reports what the expression
   * may cost. Nothing is evaluated.
   */
  readonly times?: number;
}

/** Sequences by their titles. Each has an object of its own. */
export type Sequences = Readonly<Record<string, readonly Step[]>>;

/**
 * The cases of one kind. They are sent to Keelson and to a real kube-apiserver alike, and what the real one answered is
 * recorded beside them. Nearly all are dry runs, so a table costs one object that exists.
 */
export interface CaseTable {
  /** The API group, as reports name it: `apps`, `core`. */
  readonly group: string;
  readonly kind: string;
  /** The first release with recordings for the table, if that is not the oldest. */
  readonly since?: Release;
  /** Admission plugins that the server must have besides the usual ones. */
  readonly plugins?: readonly string[];
  /** Its --service-cluster-ip-range, when it is not 10.96.0.0/16. */
  readonly ranges?: string;
  /** The collection: `/apis/apps/v1/namespaces/default/deployments`. */
  readonly path: string;
  /** A valid object. */
  readonly base: JsonObject;
  /** The status that the existing object gets before the cases are sent, by PUT to `/status`. */
  readonly existing?: Changes;
  /** Each is the base with these changes, created. */
  readonly create?: readonly Changes[];
  /** Each is the existing object with these changes, replaced by PUT. */
  readonly update?: readonly Changes[];
  /** The same through `/status`. */
  readonly status?: readonly Changes[];
  readonly requests?: readonly RequestCase[];
  /** Requests that build on each other, and the managers of each field after each request. */
  readonly sequences?: Sequences;
  readonly rules?: RuleCases;
  /** An object that is rejected once the table's prerequisites take effect; it is tried until then. */
  readonly until?: Changes;
  /** The real server goes through fields in no order, so that its causes have none. */
  readonly unordered?: true;
  /** The outcomes of creates have the warnings of the server; with `all`, so do those of updates. */
  readonly warnings?: true | 'all';
  /** Objects that must exist before: path and object. */
  readonly needs?: readonly (readonly [path: string, object: JsonObject])[];
}

/** A copy of `object` with the changes. */
export function changed(object: JsonObject, changes: Changes): JsonObject {
  const copy = structuredClone(object);
  for (const [path, value] of Object.entries(changes)) setAt(copy, partsOf(path), value);
  return copy;
}

const partsOf = (path: string): readonly (string | number)[] =>
  [...path.matchAll(/\[(\d+)\]|\['([^']*)'\]|([^.[\]]+)/g)].map(([, index, quoted, name]) =>
    index === undefined ? (quoted ?? name ?? '') : Number(index),
  );

function setAt(object: JsonObject, parts: readonly (string | number)[], value: Json | undefined): void {
  let place = object as Record<string | number, unknown>;
  for (const [i, part] of parts.slice(0, -1).entries())
    place = (place[part] ??= typeof parts[i + 1] === 'number' ? [] : {}) as Record<string | number, unknown>;
  const last = parts.at(-1) as string | number;
  if (value === undefined) delete place[last];
  else place[last] = value;
}
