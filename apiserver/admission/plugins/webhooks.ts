import type { MutatingWebhook } from '../../api/admissionregistration/mutating-webhook-configuration.ts';
import type { ValidatingWebhook } from '../../api/admissionregistration/validating-webhook-configuration.ts';
import { FORK_TEXT, isUrlOfSource, simulatedServiceText } from '../../api/simulation.ts';
import { EvaluationError } from '../../cel/errors.ts';
import { badRequest, forbidden, internalError, requestTimedOut } from '../../errors.ts';
import { applyJsonPatch, sameJson } from '../../patch/json-patch.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { excuse } from '../../request.ts';
import { isAvailable } from '../../scheme/features.ts';
import { type Json, type KubeObject, textAt } from '../../scheme/json.ts';
import type { ObjectMeta } from '../../scheme/meta-v1.ts';
import type { StaticOrder } from '../configuration/settings.ts';
import { noteAnswer, noteFailedOpen, noteMutation, type Registered } from '../extensions/audit-notes.ts';
import { Evaluation, OutOfBudget, requestVariables } from '../extensions/expressions.ts';
import { EXTENSION_LIMITS } from '../extensions/limits.ts';
import {
  isExemptFromWebhooks,
  isReview,
  isSelected,
  matchedVersion,
  mayName,
  seenAs,
  staticObjects,
} from '../extensions/matching.ts';
import { takeMutation } from '../extensions/mutated-object.ts';
import { requestFields } from '../extensions/review.ts';
import { denialOf, patchOf, readResponse } from '../extensions/review-answer.ts';
import { callWebhook, WebhookFailure } from '../extensions/webhook-client.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { Reinvocation } from '../reinvocation.ts';
import type { AdmissionServices } from '../services.ts';
import { NO_TIMERS } from '../timers.ts';

type Webhook = (MutatingWebhook | ValidatingWebhook) & Registered;

interface Configuration<T> {
  readonly metadata: ObjectMeta;
  readonly webhooks?: readonly T[];
}

/** Returns the webhooks that may see a request, in kube-apiserver's call order: by the names of their configurations. */
async function webhooksOf<T extends Pick<Webhook, 'name' | 'rules'>>(
  request: AdmissionRequest,
  services: AdmissionServices,
  plural: string,
): Promise<readonly (T & Registered)[]> {
  if (isReview(request) && isAvailable(services.features, { gate: 'ExcludeAdmissionWebhookVirtualResources' }))
    return [];
  const { definition, context } = request;
  const factsOf = (configuration: Configuration<T>): unknown => {
    // Other webhooks see no request for the resource, so their changes repeat none.
    const own = configuration.webhooks?.filter(({ rules }) => mayName(rules, definition));
    return own?.length ? [configuration.metadata.name, own] : undefined;
  };
  const reader = { dependencies: context.dependencies, factsOf };
  const stored = isExemptFromWebhooks(request)
    ? []
    : await services.objects.list<Configuration<T>>(`${plural}.admissionregistration.k8s.io`, '', reader);
  const order = plural === 'mutatingwebhookconfigurations' ? services.settings.manifests?.staticOrder : undefined;
  const found: (T & Registered)[] = [];
  let index = 0;
  for (const { metadata, webhooks = [] } of inOrder(staticObjects<Configuration<T>>(services, plural), stored, order))
    for (const webhook of webhooks) {
      if (mayName(webhook.rules, definition)) found.push({ ...webhook, configuration: metadata.name ?? '', index });
      index++;
    }
  return found;
}

function inOrder<T>(
  fromFiles: readonly Configuration<T>[],
  stored: readonly Configuration<T>[],
  order: StaticOrder = 'StaticFirst',
): readonly Configuration<T>[] {
  const byName = (a: Configuration<T>, b: Configuration<T>): number =>
    (a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1;
  switch (order) {
    case 'StaticFirst':
      return [...fromFiles, ...stored.toSorted(byName)];
    case 'StaticLast':
      return [...stored.toSorted(byName), ...fromFiles];
    case 'ByName':
      return [...fromFiles, ...stored].sort(byName);
  }
}

/** Returns the version to send to a webhook, or undefined if the webhook does not match. Errors: ApiError. */
async function versionFor(
  webhook: Webhook,
  request: AdmissionRequest,
  services: AdmissionServices,
): Promise<ResourceDefinition | undefined> {
  if (request.pacer?.isDue()) await request.pacer.pause();
  const { rules = [], matchPolicy, matchConditions = [] } = webhook;
  const seen = matchedVersion({ rules, matchPolicy }, request, services.catalog);
  if (seen === undefined || !(await isSelected(webhook, request, services.objects))) return undefined;
  if (matchConditions.length === 0) return seen;
  const variables = requestVariables(request, await requestFields(request, seen, services.random), services.authorizer);
  try {
    return (await new Evaluation(variables, request.pacer).allHold(matchConditions)) ? seen : undefined;
  } catch (error) {
    if (!(error instanceof EvaluationError || error instanceof OutOfBudget)) throw error;
    if (webhook.failurePolicy === 'Ignore') return undefined;
    const { group, plural: resource } = request.definition;
    throw forbidden({ group, resource }, request.name, error.message);
  }
}

interface Invocation {
  readonly seen: ResourceDefinition;
  readonly mutating: boolean;
  readonly round: 0 | 1;
  readonly services: AdmissionServices;
}

/** A call's timer may fire this much before the request's clock says that its time is over. */
const TIMER_SLACK_MS = 50;

const msLeft = ({ context }: AdmissionRequest, { clock }: AdmissionServices): number =>
  (context.deadlineMs ?? Number.POSITIVE_INFINITY) - clock.nowMs();

/** Calls a webhook and returns its patch, which is empty when it failed open or is simulated. Errors: ApiError. */
async function invoke(webhook: Webhook, request: AdmissionRequest, invocation: Invocation): Promise<Json[]> {
  const { name, sideEffects = '', admissionReviewVersions, clientConfig, timeoutSeconds } = webhook;
  const { seen, mutating, services } = invocation;
  if (request.dryRun && !['None', 'NoneOnDryRun'].includes(sideEffects ?? ''))
    throw badRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
  const { service } = clientConfig;
  const isSkipped =
    service === undefined
      ? isUrlOfSource(clientConfig, services.objects)
      : await services.objects.simulation?.hasService(service, services.objects);
  if (isSkipped) {
    const why = service === undefined ? FORK_TEXT : simulatedServiceText(service);
    request.context.warn(`admission webhook ${JSON.stringify(name)} was skipped: ${why}`);
    noteFailedOpen(request, webhook, invocation);
    return [];
  }
  if (request.pacer?.isDue()) await request.pacer.pause();
  const version = (admissionReviewVersions ?? []).find((one) => one === 'v1' || one === 'v1beta1') ?? 'v1';
  const fields = await requestFields(request, seen, services.random);
  const review = { kind: 'AdmissionReview', apiVersion: `admission.k8s.io/${version}`, request: fields };
  const leftSeconds = Math.ceil(msLeft(request, services) / 1000);
  const timeoutMs = 1000 * Math.min(timeoutSeconds ?? EXTENSION_LIMITS.timeoutSeconds, 30, leftSeconds);
  if (timeoutMs <= 0) throw requestTimedOut();
  const { objects, settings, callWebhook: send = callWebhook } = services;
  const credentials = mutating ? settings.plugins?.mutatingCredentials : settings.plugins?.validatingCredentials;
  const { timers = NO_TIMERS } = services;
  const startedMs = timers.nowMs();
  let isRejected = false;
  try {
    const call = send(clientConfig, review, { timeoutMs, objects, credentials, signal: request.context.signal });
    services.clock.holdFor?.(call);
    const answer = await call.catch((error: unknown) => {
      throw error instanceof WebhookFailure ? new WebhookFailure(`failed to call webhook: ${error.message}`) : error;
    });
    if (request.pacer?.isDue()) await request.pacer.pause();
    const response = readResponse(answer, { uid: textAt(fields, 'uid'), version, mutating });
    for (const warning of response.warnings ?? []) if (warning !== '') request.context.warn(warning);
    noteAnswer(request, webhook, response.auditAnnotations ?? {});
    if (response.allowed !== true) throw denialOf(name, response);
    return mutating ? patchOf(response) : [];
  } catch (error) {
    isRejected = !(error instanceof WebhookFailure) || webhook.failurePolicy !== 'Ignore';
    if (!(error instanceof WebhookFailure)) throw error;
    // A client must not be able to make a webhook fail open by giving it too little time, or by leaving.
    if (request.context.signal.aborted || msLeft(request, services) <= TIMER_SLACK_MS) throw requestTimedOut();
    if (webhook.failurePolicy !== 'Ignore')
      throw internalError(`failed calling webhook ${JSON.stringify(name)}: ${error.message}`);
    noteFailedOpen(request, webhook, invocation);
    return [];
  } finally {
    timers.webhook(name, mutating ? 'admit' : 'validate', request.operation, startedMs, isRejected);
  }
}

/**
 * Calls the mutating webhooks one after the other. One with `reinvocationPolicy: IfNeeded` is called again in the
 * chain's second round if the object has changed since. Source: apiserver pkg/admission/plugin/webhook/mutating.
 */
export const mutatingWebhooks = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'MutatingAdmissionWebhook',
  async mutate(request) {
    const webhooks = await webhooksOf<MutatingWebhook>(request, services, 'mutatingwebhookconfigurations');
    const { reinvocation = new Reinvocation(), object = null } = request;
    const { round } = reinvocation;
    const invoked = reinvocation.of('webhooks', object);
    for (const webhook of webhooks) {
      const id = `${webhook.configuration}/${webhook.name}`;
      const seen = invoked.isDue(id) ? await versionFor(webhook, request, services) : undefined;
      if (seen === undefined) continue;
      const before = object && { ...object };
      let patch: Json[] = [];
      try {
        const answer = invoke(webhook, request, { seen, mutating: true, round, services });
        patch = await excuse(request.context, services.clock, answer);
        if (patch.length > 0) await applyPatch(webhook, request, patch, seen);
      } finally {
        noteMutation(request, webhook, { round, patch, mutated: patch.length > 0 && !sameJson(before, object) });
      }
      invoked.answered(id, { isEager: webhook.reinvocationPolicy === 'IfNeeded', before, after: object });
    }
    invoked.end(object);
  },
});

async function applyPatch(
  { name }: Webhook,
  request: AdmissionRequest,
  patch: Json[],
  seen: ResourceDefinition,
): Promise<void> {
  const object = await seenAs(request, request.object, { from: request.definition, to: seen });
  if (object === undefined)
    throw internalError(
      `admission webhook ${JSON.stringify(name)} attempted to modify the object, which is not supported for this operation`,
    );
  await takeMutation(request, patched(object, patch), { seen, isStrict: false });
}

function patched(object: KubeObject, patch: Json[]): Json {
  try {
    return applyJsonPatch(object, patch);
  } catch (error) {
    throw error instanceof Error ? internalError(String(error.cause ?? error.message)) : error;
  }
}

/** Calls the validating webhooks concurrently. Source: apiserver pkg/admission/plugin/webhook/validating. */
export const validatingWebhooks = (services: AdmissionServices): AdmissionPlugin => ({
  name: 'ValidatingAdmissionWebhook',
  async validate(request) {
    const matching: (readonly [Webhook, ResourceDefinition])[] = [];
    for (const webhook of await webhooksOf<ValidatingWebhook>(request, services, 'validatingwebhookconfigurations')) {
      const seen = await versionFor(webhook, request, services);
      if (seen !== undefined) matching.push([webhook, seen]);
    }
    if (matching.length === 0) return;
    const answers = Promise.allSettled(
      matching.map(([webhook, seen], index) =>
        invoke({ ...webhook, index }, request, { seen, mutating: false, round: 0, services }),
      ),
    );
    for (const answer of await excuse(request.context, services.clock, answers))
      if (answer.status === 'rejected') throw answer.reason;
  },
});
