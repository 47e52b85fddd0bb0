import type { WebhookClientConfig } from '../../api/admissionregistration/webhook-client-config.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import { type JsonObject, textAt } from '../../scheme/json.ts';
import { parseAnswer, UndecodableAnswer } from '../../webhooks/decode-answer.ts';
import { type Answer, CallFailure, call, type Peer } from '../../webhooks/outbound.ts';
import type { WebhookCredentials } from '../configuration/settings.ts';
import type { ClusterObjects } from '../services.ts';
import { EXTENSION_LIMITS } from './limits.ts';
import { endpointOf, UnknownEndpoint } from './service-endpoint.ts';
import { isSimulatedHost } from './simulated-service.ts';
import { credentialsFor } from './webhook-credentials.ts';

/** Thrown when a webhook returns no usable response. */
export class WebhookFailure extends Error {
  override readonly name = 'WebhookFailure';
  /** The failure may be temporary. */
  readonly mayPass: boolean;
  constructor(message: string, { mayPass = false }: { readonly mayPass?: boolean } = {}) {
    super(message);
    this.mayPass = mayPass;
  }
}

/**
 * Posts a review to the webhook that an API object names, and returns the parsed response. Errors: WebhookFailure.
 * Source: apiserver pkg/util/webhook/client.go.
 */
export async function callWebhook(
  { url: written, service, caBundle }: WebhookClientConfig,
  review: JsonObject,
  options: {
    readonly timeoutMs: number;
    readonly objects: ClusterObjects;
    readonly credentials?: WebhookCredentials | undefined;
  },
): Promise<JsonObject> {
  const { timeoutMs, objects, credentials } = options;
  const port = service?.port ?? 443;
  const origin = service && `https://${service.name}.${service.namespace}.svc:${port}`;
  const base = origin ?? written ?? '';
  if (!URL.canParse(base)) throw new WebhookFailure(`Unparsable URL: ${JSON.stringify(base)}`);
  const url = new URL(base);
  if (service?.path) url.pathname = service.path;
  url.searchParams.set('timeout', `${Math.ceil(timeoutMs / 1000)}s`);
  const shown = `${origin ?? url.origin}${url.pathname}${url.search}`;
  if (service === undefined && (await isSimulatedHost(url.hostname, objects)))
    throw unreachable(shown, new Error(`address ${url.hostname} is simulated, so no server runs there`));
  const address =
    service &&
    (await endpointOf({ ...service, port }, objects).catch((error: unknown) => {
      throw error instanceof UnknownEndpoint ? unreachable(shown, error) : error;
    }));
  const identity = credentials && credentialsFor(credentials, `${url.hostname}:${url.port || '443'}`);
  const ca = caBundle ? Buffer.from(caBundle, 'base64').toString() : undefined;
  // The Job or controller that would write a chart's caBundle is simulated too.
  const isInsecure = address?.isLocal === true && ca === undefined;
  return postReview({ ...identity, url, shown, address, ca, isInsecure }, review, timeoutMs);
}

/** A webhook, and how to connect to it. */
export interface ReviewTarget extends Peer {
  readonly url: URL;
  /** The URL as errors show it. Default: `url`. */
  readonly shown?: string;
  /** The header `Authorization`. */
  readonly authorization?: string | undefined;
}

/** Posts a review and returns the parsed response. Errors: WebhookFailure. */
export async function postReview(target: ReviewTarget, review: JsonObject, timeoutMs: number): Promise<JsonObject> {
  const { url, shown = url.href, authorization } = target;
  const headers = {
    'content-type': 'application/json',
    accept: 'application/json, */*',
    'user-agent': 'kube-apiserver-admission',
    ...(authorization === undefined ? {} : { authorization }),
  };
  const bounds = { timeoutMs, maxAnswerBytes: EXTENSION_LIMITS.answerBytes };
  try {
    const answer = await call(url, target, { method: 'POST', headers, body: writeJson(review), ...bounds });
    const problem = problemOf(answer);
    if (problem === undefined) return parseAnswer(answer.body, review);
    throw new WebhookFailure(problem, { mayPass: answer.status === 429 || answer.status >= 500 });
  } catch (error) {
    if (error instanceof UndecodableAnswer) throw new WebhookFailure(error.message);
    throw error instanceof CallFailure ? unreachable(shown, error) : error;
  }
}

const unreachable = (url: string, { message }: Error): WebhookFailure =>
  new WebhookFailure(`Post ${JSON.stringify(url)}: ${message}`, { mayPass: true });

/** Following a redirect could send an object to a server that is not configured. Source: client-go transformResponse. */
function problemOf({ status, body }: Answer): string | undefined {
  if (status >= 200 && status <= 206)
    return body === '' ? `0-length response with status code: ${status} and content type: application/json` : undefined;
  if (status >= 300 && status < 400) return `the webhook answered with a redirect (${status}), which is not followed`;
  const shown = body.slice(0, EXTENSION_LIMITS.shownAnswer);
  if (status === 404) return statusMessage(body) || 'the server could not find the requested resource';
  return (
    statusMessage(body) || `an error on the server (${JSON.stringify(shown)}) has prevented the request from succeeding`
  );
}

/** Returns the message of a body that is a failure Status, or ''. */
function statusMessage(body: string): string {
  if (!body.startsWith('{')) return '';
  try {
    const status = parseAnswer(body, { apiVersion: 'v1', kind: 'Status' });
    return status['kind'] === 'Status' && status['status'] === 'Failure' ? textAt(status, 'message') : '';
  } catch (error) {
    if (error instanceof UndecodableAnswer) return '';
    throw error;
  }
}
