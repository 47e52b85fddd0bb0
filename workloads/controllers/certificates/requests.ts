import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
} from '../../../apiserver/api/certificates/certificate-signing-request.ts';
import type { AlternativeName } from '../../../pki/alternative-names.ts';
import type { CertificateRequest } from '../../../pki/certificate-request.ts';

/** The names of Kubernetes' built-in signers. */
export const SIGNERS = {
  client: 'kubernetes.io/kube-apiserver-client',
  kubeletClient: 'kubernetes.io/kube-apiserver-client-kubelet',
  kubeletServing: 'kubernetes.io/kubelet-serving',
} as const;

export const hasCondition = ({ status }: CertificateSigningRequest, type: string): boolean =>
  (status.conditions ?? []).some((condition) => condition.type === type && condition.status !== 'False');

/** Returns a true condition. The server adds its timestamps. */
export const condition = (type: string, reason: string, message: string): CertificateSigningRequestCondition => ({
  type,
  status: 'True',
  reason,
  message,
  lastUpdateTime: null,
  lastTransitionTime: null,
});

/**
 * Returns why a request is not a valid kubelet client certificate request. Messages: Kubernetes
 * pkg/apis/certificates/helpers.go.
 */
export function kubeletClientProblem(request: CertificateRequest, usages: readonly string[]): string | undefined {
  if (!isOfNodes(request)) return 'subject organization is not system:nodes';
  if (asksFor(request, 'dns')) return 'DNS subjectAltNames are not allowed';
  if (asksFor(request, 'email')) return 'Email subjectAltNames are not allowed';
  if (asksFor(request, 'ip')) return 'IP subjectAltNames are not allowed';
  if (asksFor(request, 'uri')) return 'URI subjectAltNames are not allowed';
  return nameProblem(request) ?? usageProblem(usages, 'client auth');
}

/** Returns why a request is not a valid kubelet serving certificate request. */
export function kubeletServingProblem(request: CertificateRequest, usages: readonly string[]): string | undefined {
  if (!isOfNodes(request)) return 'subject organization is not system:nodes';
  if (!asksFor(request, 'dns') && !asksFor(request, 'ip')) return 'DNS or IP subjectAltName is required';
  if (asksFor(request, 'email')) return 'Email subjectAltNames are not allowed';
  if (asksFor(request, 'uri')) return 'URI subjectAltNames are not allowed';
  return usageProblem(usages, 'server auth') ?? nameProblem(request);
}

/** Returns why a request is not a valid API client certificate request. */
export function clientProblem(_: CertificateRequest, usages: readonly string[]): string | undefined {
  const other = usages.find((usage) => !['digital signature', 'key encipherment', 'client auth'].includes(usage));
  if (other !== undefined) return `invalid usage for client certificate: ${other}`;
  return usages.includes('client auth') ? undefined : 'missing required usage for client certificate: client auth';
}

const asksFor = ({ alternativeNames }: CertificateRequest, wanted: AlternativeName['kind']): boolean =>
  alternativeNames.some(({ kind }) => kind === wanted);

const isOfNodes = ({ subject: { organizations } }: CertificateRequest): boolean =>
  organizations.length === 1 && organizations[0] === 'system:nodes';

const nameProblem = ({ subject: { commonName } }: CertificateRequest): string | undefined =>
  commonName.startsWith('system:node:') ? undefined : 'subject common name does not begin with system:node:';

/** Keys that are not RSA encipher no others, so that usage may be missing. */
function usageProblem(usages: readonly string[], wanted: 'client auth' | 'server auth'): string | undefined {
  const given = new Set(usages);
  given.delete('key encipherment');
  if (given.size === 2 && given.has('digital signature') && given.has(wanted)) return undefined;
  return `usages did not match [${[wanted, 'digital signature', 'key encipherment'].sort().join(' ')}]`;
}
