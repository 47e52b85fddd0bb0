import { ConfigFileError, type ConfigKind, readConfigFile, refuseFieldErrors } from '../scheme/config-file.ts';
import { policyErrors } from './policy-errors.ts';
import { type Policy, policy } from './policy-shape.ts';

const KIND: ConfigKind<Policy> = { shape: policy, names: ['audit.k8s.io/v1 Policy'] };

/**
 * Parses a policy. Unknown fields are reported to `onFault` and ignored. Errors: ConfigFileError with kube-apiserver's
 * messages.
 */
export function parsePolicy(source: string, onFault: (fault: string) => void): Policy {
  const found = readConfigFile(source, KIND, onFault);
  refuseFieldErrors(policyErrors(found));
  if ((found.rules ?? []).length === 0) throw new ConfigFileError('loaded illegal policy with 0 rules');
  return found;
}
