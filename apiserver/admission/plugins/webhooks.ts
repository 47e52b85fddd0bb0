import type { MutatingWebhook } from '../../api/admissionregistration/mutating-webhook-configuration.ts';
import type { ValidatingWebhook } from '../../api/admissionregistration/validating-webhook-configuration.ts';
import { CostExceeded, EvaluationError } from '../../cel/errors.ts';
import { CEL_LIMITS } from '../../cel/limits.ts';
import { Budget } from '../../cel/program.ts';
import { ApiError, badRequest, internalError } from '../../errors.ts';
import { applyJsonPatch } from '../../patch/json-patch.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { applyAllDefaults } from '../../registry/stored-form.ts';
import { conform } from '../../scheme/decode.ts';
import { isObject, type Json, type KubeObject, textAt } from '../../scheme/json.ts';
import type { ObjectMeta } from '../../scheme/meta-v1.ts';
import { noteAnswer, noteFailedOpen, noteMutation, type Registered } from '../extensions/audit-notes.ts';
import { allHold, requestVariables } from '../extensions/expressions.ts';
import { EXTENSION_LIMITS } from '../extensions/limits.ts';
import { isExempt, isSelected, matchedVersion, seenAs } from '../extensions/matching.ts';
import { type ReviewAnswer, readReview, refusal, requestFields } from '../extensions/review.ts';
import { callWebhook, WebhookFailure } from '../extensions/webhook-client.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import { Reinvocation } from '../reinvocation.ts';
import type { AdmissionServices } from '../services.ts';

type Webhook = (MutatingWebhook | ValidatingWebhook) & Registered;

interface Configuration<T> {
  readonly metadata: ObjectMeta;
  readonly webhooks?: readonly T[];
}

/** All webhooks, in the order in which kube-apiserver asks them: by the names of their configurations. */
async function webhooksOf<T extends { readonly name: string }>(
  services: AdmissionServices,
  plural: string,
): Promise<readonly (T & Registered)[]> {
  const all = await services.objects.list<Configuration<T>>(`${plural}.admissionregistration.k8s.io`);
  const nameOf = ({ metadata }: Configuration<T>): string => metadata.name ?? '';
  return [...all]
    .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
    .flatMap(({ metadata, webhooks = [] }) => webhooks.map((one) => ({ ...one, configuration: metadata.name ?? '' })))
    .map((one, index) => ({ ...one, index }));
}

/** The version that a webhook is sent; undefined: it is not asked. Errors: ApiError. */
async function versionFor(
  webhook: Webhook,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<ResourceDefinition | undefined> {
  const { rules = [], matchPolicy, matchConditions = [] } = webhook;
  const seen = matchedVersion({ rules, matchPolicy }, request, services.catalog);
  if (seen === undefined || !(await isSelected(webhook, request, services.objects))) return undefined;
  if (matchConditions.length === 0) return seen;
  const variables = requestVariables(request, await requestFields(request, seen, services.random), services.authorizer);
  try {
    const holds = await allHold(matchConditions, variables, new Budget(CEL_LIMITS.matchConditionsCost));
    return holds ? seen : undefined;
  } catch (error) {
    if (!(error instanceof EvaluationError || error instanceof CostExceeded)) throw error;
    if (webhook.failurePolicy === 'Ignore') return undefined;
    throw refused(request, `match conditions of webhook ${JSON.stringify(webhook.name)} failed: ${error.message}`);
  }
}

/** Undefined: the webhook failed, and its configuration lets the request through. Errors: ApiError. */
async function ask(
  webhook: Webhook,
  request: AdmissionRequest,
  options: { readonly seen: ResourceDefinition; readonly mutating: boolean; readonly services: AdmissionServices },
): Promise<ReviewAnswer | undefined> {
  const { name, sideEffects = '', admissionReviewVersions, clientConfig, timeoutSeconds } = webhook;
  if (request.dryRun && !['None', 'NoneOnDryRun'].includes(sideEffects ?? ''))
    throw badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
  const version = (admissionReviewVersions ?? []).find((one) => one === 'v1' || one === 'v1beta1') ?? 'v1';
  const fields = await requestFields(request, options.seen, options.services.random);
  const review = { kind: 'AdmissionReview', apiVersion: `admission.k8s.io/${version}`, request: fields };
  const timeoutMs = 1000 * Math.min(timeoutSeconds ?? EXTENSION_LIMITS.timeoutSeconds, 30);
  const { objects, settings } = options.services;
  const { mutatingCredentials, validatingCredentials } = settings.plugins ?? {};
  const credentials = options.mutating ? mutatingCredentials : validatingCredentials;
  try {
    const answer = await callWebhook(clientConfig, review, { timeoutMs, objects, credentials }).catch(
      (error: unknown) => {
        throw error instanceof WebhookFailure ? new WebhookFailure(`failed to call webhook: ${error.message}`) : error;
      },
    );
    const asked = { uid: textAt(fields, 'uid'), version, mutating: options.mutating };
    const found = readReview(answer as Json, asked);
    for (const warning of found.warnings) request.context.warn(warning);
    noteAnswer(request, webhook, found.notes);
    if (!found.allowed) throw refusal(name, found.status);
    return found;
  } catch (error) {
    if (!(error instanceof WebhookFailure)) throw error;
    if (webhook.failurePolicy === 'Ignore') {
      noteFailedOpen(request, webhook, options.mutating);
      return undefined;
    }
    throw internalError(`failed calling webhook ${JSON.stringify(name)}: ${error.message}`);
  }
}

/**
 * Lets webhooks change objects, one after the other. A webhook that wants to see what others made of its object is
 * asked once more, in the chain's second round.
 * Source: apiserver pkg/admission/plugin/webhook/mutating.
 */
export const mutatingWebhooks = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'MutatingAdmissionWebhook',
  async mutate(request) {
    if (isExempt(request)) return;
    const webhooks = await webhooksOf<MutatingWebhook>(services, 'mutatingwebhookconfigurations');
    const { reinvocation = new Reinvocation() } = request;
    const asked = reinvocation.of('webhooks', request.object ?? null);
    for (const [index, webhook] of webhooks.entries()) {
      const id = `${index} ${webhook.name}`;
      if (!asked.isDue(id)) continue;
      const before = structuredClone(request.object ?? null);
      if (!(await change(webhook, request, services, reinvocation.round))) continue;
      const isEager = webhook.reinvocationPolicy === 'IfNeeded';
      asked.answered(id, { isEager, before, after: request.object ?? null });
    }
    asked.end(request.object ?? null);
  },
});

/** Whether the webhook was asked. */
async function change(
  webhook: MutatingWebhook & Registered,
  request: AdmissionRequest,
  services: AdmissionServices,
  round: 0 | 1,
): Promise<boolean> {
  const seen = await versionFor(webhook, request, services);
  if (seen === undefined) return false;
  const answer = await ask(webhook, request, { seen, mutating: true, services });
  const patch = Array.isArray(answer?.patch) && answer.patch.length === 0 ? undefined : answer?.patch;
  noteMutation(request, webhook, { round, patch });
  if (patch === undefined) return true;
  const { object, definition } = request;
  const name = JSON.stringify(webhook.name);
  if (object === undefined)
    throw internalError(
      `admission webhook ${name} attempted to modify the object, which is not supported for this operation`,
    );
  const patched = patchedObject((await seenAs(object, definition, seen)) ?? {}, patch);
  replaceContent(object, (await seenAs(patched, seen, definition)) ?? {});
  readAgain(request);
  return true;
}

function patchedObject(object: KubeObject, patch: Json): KubeObject {
  try {
    const patched = applyJsonPatch(object, patch);
    if (isObject(patched)) return patched as KubeObject;
  } catch (error) {
    throw internalError(error instanceof Error ? error.message : String(error));
  }
  throw internalError('the patch of an admission webhook leaves no object');
}

/**
 * What was added has to fit its place, and lacks the defaults that the next plug-in relies on.
 * Errors: ApiError 500. Source: mutating dispatcher, which decodes the patched object.
 */
export function readAgain({ definition, object }: AdmissionRequest): void {
  if (object?.kind !== definition.kind) return;
  if (definition.builtIn) {
    try {
      replaceContent(object, conform(object, definition).object);
    } catch (error) {
      throw error instanceof ApiError ? internalError(error.message) : error;
    }
  }
  applyAllDefaults(definition, object);
}

/** Plugins change the object that they are given. */
export function replaceContent(object: KubeObject, next: KubeObject): void {
  for (const name of Object.keys(object)) if (next[name] === undefined) delete object[name];
  Object.assign(object, next);
}

/** Lets webhooks refuse requests; all are asked at once. Source: apiserver pkg/admission/plugin/webhook/validating. */
export const validatingWebhooks = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'ValidatingAdmissionWebhook',
  async validate(request) {
    if (isExempt(request)) return;
    const webhooks = await webhooksOf<ValidatingWebhook>(services, 'validatingwebhookconfigurations');
    const asked: (() => Promise<unknown>)[] = [];
    for (const webhook of webhooks) {
      const seen = await versionFor(webhook, request, services);
      if (seen !== undefined) asked.push(() => ask(webhook, request, { seen, mutating: false, services }));
    }
    const answers = await Promise.allSettled(asked.map((one) => one()));
    for (const answer of answers) if (answer.status === 'rejected') throw answer.reason;
  },
});
