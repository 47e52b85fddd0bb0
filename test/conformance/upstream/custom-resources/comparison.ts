import { isDeepStrictEqual } from 'node:util';
import type { JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Answer } from '../../../apiserver/kit/server.ts';
import { type Difference, type Outcome, reasonFor } from './differences.ts';
import type { Request, Servers } from './servers.ts';

/** Sends the requests of one scenario to both servers, and collects the differences. */
export class Comparison {
  readonly unknown: Difference[] = [];
  /** The reason of each known difference. */
  readonly known: string[] = [];
  /** The status of each response that was the same. */
  readonly codes: number[] = [];
  readonly #servers: Servers;
  readonly #objects = new Map<string, JsonObject | undefined>();
  /** The objects that the servers may now store differently. */
  readonly #diverged = new Set<string>();
  #versions: readonly JsonObject[] = [];

  constructor(servers: Servers) {
    this.#servers = servers;
  }

  install(versions: readonly JsonObject[]): Promise<void> {
    this.#versions = versions;
    return this.#servers.install(versions);
  }

  /** Reports whether both servers have accepted the request alike. `name` is that of an object with a history. */
  async send(request: Request, name = ''): Promise<boolean> {
    if (this.#diverged.has(name)) return false;
    const answers = await this.#servers.send(request);
    const real = outcomeOf(answers.real);
    const own = outcomeOf(answers.own);
    if (isDeepStrictEqual(real, own)) {
      this.codes.push(real.code);
      if (name !== '' && real.object?.['kind'] === 'Thing') this.#objects.set(name, real.object);
      return real.code < 300;
    }
    if (name !== '' && !isDeepStrictEqual(real.object, own.object)) this.#diverged.add(name);
    const difference = { request, real, own, before: this.#objects.get(name), versions: this.#versions };
    const reason = reasonFor(difference);
    if (reason === undefined) this.unknown.push(difference);
    else this.known.push(reason);
    return false;
  }
}

/** Upstream finds errors in the random order of Go's maps, and numbers its types by the time. */
const unordered = (texts: readonly string[]): readonly string[] =>
  [...new Set(texts.map((text) => text.replace(/selfType\d+/g, 'selfType')))].sort();

function outcomeOf({ code, body, warnings = [] }: Answer): Outcome {
  const outcome = { code, warnings: unordered(warnings), errors: [] };
  if (body.kind === 'CustomResourceDefinition') return { ...outcome, object: body.spec };
  if (code === 200 || code === 201) return { ...outcome, object: withoutTimes(body) };
  const causes = body.details?.causes?.map(
    ({ field, reason, message }: JsonObject) => `${field}: ${reason}: ${message}`,
  );
  return { ...outcome, errors: unordered(causes ?? (body.message ?? body).split('\n')) };
}

/** Removes the parts of an object that depend on the server or the time. That includes the order of its managers. */
export function withoutTimes(object: JsonObject): JsonObject {
  const {
    uid: _u,
    resourceVersion: _r,
    creationTimestamp: _c,
    managedFields = [],
    ...metadata
  } = object['metadata'] as JsonObject;
  const managers = (managedFields as JsonObject[]).map(
    ({ manager, operation, apiVersion, subresource = '', fieldsV1 }) => [
      `${manager} ${operation} ${apiVersion} ${subresource}`,
      fieldsV1,
    ],
  );
  return { ...object, metadata: { ...metadata, managedFields: Object.fromEntries(managers) } };
}
