import type { Registry as MetricsRegistry } from 'prom-client';
import { decodePem, parseCertificate } from '../../pki/pem-field.ts';
import type { CertificateSigningRequest } from '../api/certificates/certificate-signing-request.ts';
import { MetricRows, SERVER } from '../filters/metric-rows.ts';
import type { ResourceDefinition, Strategy } from '../registry/definition.ts';

/** The signers that have rows of their own. */
const BUILT_IN = /^kubernetes\.io\/(kube-apiserver-client(-kubelet)?|kubelet-serving|legacy-unknown)$/;
/** Signers backdate a certificate by this much. */
const BACKDATE_SECONDS = 300;

/** Makes CertificateSigningRequests count whether their signers honor `expirationSeconds`. */
export function withDurationMetrics(
  kinds: readonly ResourceDefinition[],
  registry: MetricsRegistry,
): readonly ResourceDefinition[] {
  const rows = new MetricRows(registry);
  const counter = (which: string, help: string) =>
    rows.counter({
      name: `apiserver_certificates_registry_csr_${which}_duration_total`,
      help,
      labelNames: ['signerName'],
    });
  const honored = counter('honored', 'Issued certificates with about the lifetime that was requested.');
  const requested = counter('requested', 'Issued certificates for which a lifetime was requested.');
  const updated: Strategy['updated'] = (object, old) => {
    const { spec, status } = object as CertificateSigningRequest;
    const { expirationSeconds: wanted, signerName } = spec;
    if (wanted === undefined || !status.certificate || (old as CertificateSigningRequest).status.certificate) return;
    const labels = { signerName: BUILT_IN.test(signerName) ? signerName : 'other' };
    requested(SERVER, labels).add();
    const [block] = decodePem(Buffer.from(status.certificate, 'base64'));
    const certificate = block && parseCertificate(block.bytes);
    if (certificate === undefined) return;
    const seconds = (Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 1000;
    if (Math.abs(seconds - wanted) < BACKDATE_SECONDS + wanted / 20) honored(SERVER, labels).add();
  };
  return kinds.map((kind) =>
    kind.kind === 'CertificateSigningRequest' ? { ...kind, strategy: { ...kind.strategy, updated } } : kind,
  );
}
