import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import type { AdmissionRequest } from '../admission/plugin.ts';
import { assignOwn, type KubeObject } from '../scheme/json.ts';
import type { Charge } from './charge.ts';
import type { DeleteOptions } from './registry.ts';
import { applyAllDefaults } from './stored-form.ts';
import { type RegistryParts, subresourceOf, type WriteTarget } from './write-target.ts';

/** The states of an object that admission sees for a write. */
export interface AdmittedChange {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  /** The new object. Undefined for DELETE. */
  readonly object?: KubeObject;
  /** The old object. Undefined for CREATE. */
  readonly old?: KubeObject;
  readonly deletion?: DeleteOptions;
}

/** Runs the mutating plugins on an object of the resource. Errors: ApiError. */
export async function admitMutation(
  { admission, clock }: RegistryParts,
  target: WriteTarget,
  change: AdmittedChange,
): Promise<void> {
  const request = admissionRequest(clock, target, change);
  if (request === undefined) return;
  await admission.mutate(request);
  const subresource = subresourceOf(target);
  if (subresource?.type === 'view' && change.object !== undefined && request.object !== undefined) {
    const { metadata: _, ...written } = subresource.view.write(change.object, request.object);
    assignOwn(change.object, written);
  }
  // Fields that a plugin added get their defaults too (conformance: "mutate pod and apply defaults after mutation").
  // Only webhooks and policies change a status, and each such change starts a second round.
  const mayBeChanged = target.subresource !== 'status' || request.reinvocation?.round !== 0;
  if (change.object !== undefined && mayBeChanged) applyAllDefaults(target.definition, change.object, target.options);
  if (request.pacer?.isDue()) await request.pacer.pause();
}

/** Runs one phase of admission on the body of a POST on a subresource. Errors: ApiError. */
export async function admitSubresourceBody(
  { admission, clock }: RegistryParts,
  target: WriteTarget,
  object: KubeObject,
  phase: 'mutate' | 'validate',
): Promise<void> {
  const request = admissionRequest(clock, target, { operation: 'CREATE', object });
  if (request !== undefined) await admission[phase](request);
}

/** Runs all plugins on the options of a CONNECT. Errors: ApiError. */
export async function admitConnection(
  { admission, clock }: RegistryParts,
  target: WriteTarget,
  object: KubeObject,
): Promise<void> {
  const request = admissionRequest(clock, target, { operation: 'CONNECT', object });
  if (request === undefined) return;
  await admission.mutate(request);
  await admission.validate(request);
}

/** Runs the validating plugins. Returns the charge that must be stored with the write. Errors: ApiError. */
export async function admitValidation(
  { admission, clock }: Pick<RegistryParts, 'admission' | 'clock'>,
  target: WriteTarget,
  change: AdmittedChange,
): Promise<Charge | undefined> {
  const request = admissionRequest(clock, target, change);
  if (request !== undefined) await admission.validate(request);
  return request?.charge;
}

/** Returns undefined for a write by the server itself, which no plugin sees. */
function admissionRequest(clock: Clock, target: WriteTarget, change: AdmittedChange): AdmissionRequest | undefined {
  const { definition, namespace, name, subresource, options } = target;
  const { context } = options;
  if (context === undefined) return undefined;
  const { operation, deletion } = change;
  const own = subresourceOf(target);
  const kind = own?.kind && { ...own.kind, builtIn: true };
  const [object, oldObject] = [change.object, change.old].map((one) =>
    one && own?.type === 'view' ? own.view.read(one) : one,
  );
  const dryRun = options.dryRun === true;
  return {
    operation,
    definition,
    subresource,
    kind,
    namespace,
    name,
    object,
    oldObject,
    dryRun,
    deletion,
    context,
    pacer: new Pacer(clock),
  };
}
