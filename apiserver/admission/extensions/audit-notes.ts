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

const MAX_VALUE_CHARS = 10 * 1024;
const MAX_FAILURES = 50;

/**
 * The audit annotations of one request's policies: their failed validations, and their auditAnnotations. Bindings with
 * other parameters may give other values, which are joined. Source: apiserver policy/validating/dispatcher.go (1.37).
 */
export class PolicyNotes {
  readonly #failures: object[] = [];
  readonly #values = new Map<string, Set<string>>();

  add(policy: string, key: string, value: string): void {
    const name = `${policy}/${key}`;
    const values = this.#values.get(name) ?? new Set();
    this.#values.set(name, values.add(value.slice(0, MAX_VALUE_CHARS)));
  }

  /** Records a failed validation of a policy whose binding has the Audit action. */
  addFailure(
    { spec, metadata }: ValidatingAdmissionPolicyBinding,
    { message, index }: { readonly message: string; readonly index: number },
  ): void {
    const { policyName: policy, validationActions } = spec;
    if (this.#failures.length < MAX_FAILURES)
      this.#failures.push({ message, policy, binding: metadata.name, expressionIndex: index, validationActions });
  }

  publish(request: AdmissionRequest): void {
    if (this.#failures.length > 0)
      request.context.audit?.annotate(
        'validation.policy.admission.k8s.io/validation_failure',
        JSON.stringify(this.#failures),
      );
    for (const [name, values] of this.#values) request.context.audit?.annotate(name, [...values].join(', '));
  }
}
