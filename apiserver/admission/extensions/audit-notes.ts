import type { ValidatingAdmissionPolicyBinding } from '../../api/admissionregistration/validating-admission-policy-binding.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import type { Json } from '../../scheme/json.ts';
import type { AdmissionRequest } from '../plugin.ts';

/**
 * The annotations that webhooks and policies add to the audit log, under kube-apiserver's names. Source: apiserver
 * pkg/admission/plugin/webhook and policy/validating, dispatcher.go.
 */

/** A webhook as its configuration has registered it. */
export interface Registered {
  readonly name: string;
  readonly configuration: string;
  /** The webhook's index among all webhooks of its type. */
  readonly index: number;
}

/** Records the annotations that the webhook returned. */
export function noteAnswer(
  request: AdmissionRequest,
  { name }: Registered,
  notes: Readonly<Record<string, string>>,
): void {
  for (const [key, value] of Object.entries(notes)) request.context.audit?.annotate(`${name}/${key}`, value);
}

/** Records that the webhook failed and the request continued without it. */
export function noteFailedOpen(
  request: AdmissionRequest,
  { name, index }: Registered,
  { mutating, round }: { readonly mutating: boolean; readonly round: 0 | 1 },
): void {
  const prefix = `failed-open.${mutating ? 'mutation' : 'validating'}.webhook.admission.k8s.io`;
  request.context.audit?.annotate(`${prefix}/round_${round}_index_${index}`, name);
}

/** Records whether a webhook changed the object. The patch is included only if bodies are recorded. */
export function noteMutation(
  request: AdmissionRequest,
  { name: webhook, configuration, index }: Registered,
  { round, patch, mutated }: { readonly round: 0 | 1; readonly patch: readonly Json[]; readonly mutated: boolean },
): void {
  const { audit } = request.context;
  if (audit === undefined) return;
  const key = `webhook.admission.k8s.io/round_${round}_index_${index}`;
  audit.annotate(`mutation.${key}`, JSON.stringify({ configuration, webhook, mutated }));
  if (patch.length > 0 && audit.recordsBodies)
    audit.annotate(`patch.${key}`, writeJson({ configuration, webhook, patch, patchType: 'JSONPatch' }));
}

/** Records a failed validation of a policy whose binding has the Audit action. */
export function noteFailure(
  request: AdmissionRequest,
  { spec, metadata }: ValidatingAdmissionPolicyBinding,
  { message, index }: { readonly message: string; readonly index: number },
): void {
  const { policyName: policy, validationActions } = spec;
  const failure = { message, policy, binding: metadata.name, expressionIndex: index, validationActions };
  request.context.audit?.annotate('validation.policy.admission.k8s.io/validation_failure', JSON.stringify([failure]));
}

const MAX_VALUE_CHARS = 10 * 1024;

/** The auditAnnotations of policies. Bindings with other parameters may give other values: they are joined. */
export class PolicyNotes {
  readonly #values = new Map<string, Set<string>>();

  add(policy: string, key: string, value: string): void {
    const name = `${policy}/${key}`;
    const values = this.#values.get(name) ?? new Set();
    this.#values.set(name, values.add(value.slice(0, MAX_VALUE_CHARS)));
  }

  publish(request: AdmissionRequest): void {
    for (const [name, values] of this.#values) request.context.audit?.annotate(name, [...values].join(', '));
  }
}
