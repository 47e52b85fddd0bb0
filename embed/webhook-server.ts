import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { same } from '../apiserver/api/meta/rules.ts';
import { isObject, type Json } from '../apiserver/scheme/json.ts';
import type { AdmissionRequest, AdmissionWebhookOptions, ApiObject, ConversionWebhookOptions } from './keelson.d.ts';

/** Returns the `response` of a review for its `request`, without the UID. */
export type Reviewer = (request: unknown) => Promise<object>;

/** A running server for one webhook. */
export interface WebhookServer {
  readonly port: number;
  close(): Promise<void>;
}

/** Serves reviews on 127.0.0.1. An error of `review` becomes a failed call with its message. Errors: system errors. */
export async function serveReviews(
  review: Reviewer,
  { cert, key, port }: { readonly cert: string; readonly key: string; readonly port: number },
): Promise<WebhookServer> {
  const server = createServer({ cert, key }, (request, response) => {
    const send = (code: number, text: string): void =>
      void response.writeHead(code, { 'content-type': 'application/json' }).end(text);
    answer(request, review).then(
      (text) => send(200, text),
      (error: unknown) =>
        send(500, JSON.stringify({ apiVersion: 'v1', kind: 'Status', status: 'Failure', message: messageOf(error) })),
    );
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function answer(message: IncomingMessage, review: Reviewer): Promise<string> {
  const { apiVersion, kind, request } = (await json(message)) as Record<string, unknown> & { request: { uid: string } };
  const { uid } = request;
  return JSON.stringify({ apiVersion, kind, response: { ...(await review(request)), uid } });
}

/** The error may come from another context, such as a test runner's, where `instanceof Error` does not hold. */
const messageOf = (error: unknown): string => String((error as Partial<Error> | undefined)?.message ?? error);

/** Returns the reviewer of an admission webhook. The changes that `handle` makes to the object become its patch. */
export const admissionReviewer =
  (handle: NonNullable<AdmissionWebhookOptions['handle']>, type: AdmissionWebhookOptions['type']): Reviewer =>
  async (given) => {
    const request = given as AdmissionRequest;
    const before = jsonOf(request.object);
    const result = (await handle(request)) ?? {};
    if (!isObject(result as Json) || Object.keys(result).some((name) => !RESULT_FIELDS.includes(name)))
      throw new TypeError(`handle must return nothing, or an object with only ${RESULT_FIELDS.join(', ')}`);
    const { allowed = true, message, code, warnings } = result;
    if (!allowed) return { allowed, warnings, status: { message, code } };
    const patch = type === 'mutating' ? differences(before, jsonOf(request.object), '') : [];
    if (patch.length === 0) return { allowed, warnings };
    return { allowed, warnings, patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') };
  };

const RESULT_FIELDS = ['allowed', 'message', 'code', 'warnings'];

const jsonOf = (value: unknown): Json => JSON.parse(JSON.stringify(value ?? null)) as Json;

/** Returns the JSON Patch from one value to another. A list that has changed is replaced as a whole. */
function differences(before: Json | undefined, after: Json | undefined, path: string): readonly object[] {
  if (before !== undefined && after !== undefined && same(before, after)) return [];
  if (after === undefined) return [{ op: 'remove', path }];
  if (!isObject(before) || !isObject(after))
    return [{ op: before === undefined ? 'add' : 'replace', path, value: after }];
  const [old, next] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...next.keys()])].flatMap((name) =>
    differences(old.get(name), next.get(name), `${path}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`),
  );
}

/** Returns the reviewer of a conversion webhook, which sets the `apiVersion` of each result. */
export const conversionReviewer =
  (handle: NonNullable<ConversionWebhookOptions['handle']>): Reviewer =>
  async (request) => {
    const { objects, desiredAPIVersion: apiVersion } = request as { objects: ApiObject[]; desiredAPIVersion: string };
    const convertedObjects: ApiObject[] = [];
    for (const object of objects)
      convertedObjects.push({ ...((await handle(object, apiVersion)) ?? object), apiVersion });
    return { convertedObjects, result: { status: 'Success' } };
  };
