import type { CancelSignal } from '../../../base/cancel.ts';
import type { WebhookClientConfig } from '../../api/admissionregistration/webhook-client-config.ts';
import type { ClusterObjects } from '../../api/cluster-objects.ts';
import { FORK_TEXT, isUrlOfSource } from '../../api/simulation.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import type { JsonObject } from '../../scheme/json.ts';
import { failureMessage, isSuccess, isTemporary } from '../../webhooks/answer-status.ts';
import { parseAnswer, UndecodableAnswer } from '../../webhooks/decode-answer.ts';
import { CallFailure } from '../../webhooks/outbound.ts';
import { describePost, type PostTarget, postJson } from '../../webhooks/post.ts';
import { webhookUrl, withoutCredentials } from '../../webhooks/webhook-url.ts';
import type { WebhookCredentials } from '../configuration/settings.ts';
import { endpointOf, UnknownEndpoint } from './service-endpoint.ts';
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
  config: WebhookClientConfig,
  review: JsonObject,
  options: {
    readonly timeoutMs: number;
    readonly objects: ClusterObjects;
    readonly credentials?: WebhookCredentials | undefined;
    readonly signal?: CancelSignal;
  },
): Promise<JsonObject> {
  const { url: written, service, caBundle } = config;
  const { timeoutMs, objects, credentials, signal } = options;
  const port = service?.port ?? 443;
  const shownOrigin = service && `https://${service.name}.${service.namespace}.svc:${port}`;
  const base = shownOrigin ?? written ?? '';
  if (!URL.canParse(base)) throw new WebhookFailure(`Unparsable URL: ${JSON.stringify(withoutCredentials(base))}`);
  const url = webhookUrl(service?.path ? `${base}/${service.path}` : base);
  const unreachable = (why: string): WebhookFailure =>
    new WebhookFailure(`${describePost({ url, shownOrigin }, timeoutMs)}: ${why}`);
  if (isUrlOfSource(config, objects)) throw unreachable(FORK_TEXT);
  if (service === undefined && (await objects.simulation?.hasHost(url.hostname, objects)))
    throw unreachable(`address ${url.hostname} is simulated, so no server runs there`);
  const address =
    service &&
    (await endpointOf({ ...service, port }, objects).catch((error: unknown) => {
      throw error instanceof UnknownEndpoint ? unreachable(error.message) : error;
    }));
  const identity = credentials && credentialsFor(credentials, `${url.hostname}:${url.port || '443'}`);
  const ca = caBundle ? Buffer.from(caBundle, 'base64').toString() : undefined;
  // The Job or controller that would write a chart's caBundle is simulated too. A fork has its source's bundle.
  const isInsecure = address?.isLocal === true && (ca === undefined || objects.simulation?.fork !== undefined);
  return postReview(
    { ...identity, ...identity?.renewed?.(), url, shownOrigin, address, ca, isInsecure },
    review,
    timeoutMs,
    signal,
  ).catch((error: unknown) => {
    if (service !== undefined) objects.onCallFailure?.({ ...service, port });
    throw error;
  });
}

/** Posts a review and returns the parsed response. Errors: WebhookFailure. */
export async function postReview(
  target: PostTarget,
  review: JsonObject,
  timeoutMs: number,
  signal?: CancelSignal,
): Promise<JsonObject> {
  const headers = { 'user-agent': 'kube-apiserver-admission' };
  try {
    const answer = await postJson(target, writeJson(review), { timeoutMs, headers, signal });
    const { status, body } = answer;
    if (!isSuccess(status)) throw new WebhookFailure(failureMessage(answer), { mayPass: isTemporary(answer) });
    if (body === '')
      throw new WebhookFailure(`0-length response with status code: ${status} and content type: application/json`);
    return parseAnswer(body, review);
  } catch (error) {
    if (error instanceof UndecodableAnswer) throw new WebhookFailure(error.message);
    throw error instanceof CallFailure ? new WebhookFailure(error.message, { mayPass: isTemporary(error) }) : error;
  }
}
