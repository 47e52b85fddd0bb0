import { X509Certificate } from 'node:crypto';
import { pemBlocks } from '../base/pem.ts';

/** The certificates by which Pods trust the API servers: the content of kube-root-ca.crt. */
export interface RootCa {
  readonly pem: string;
  /** The cluster's CA is unknown and `pem` trusts only this server, so it must not replace a published CA. */
  readonly isFallback: boolean;
}

/**
 * Returns the first of the `bundles` that has an issuer of the serving certificate. kubeadm signs it with the client
 * CA. If none has, the serving certificate itself is the fallback.
 */
export function rootCaOf(servingChainPem: string, bundles: readonly (string | undefined)[]): RootCa {
  const pem = bundles.find((bundle) => bundle !== undefined && hasIssuerOf(bundle, servingChainPem));
  return { pem: pem ?? servingChainPem, isFallback: pem === undefined };
}

/** Reports whether a certificate in `bundlePem`, which may be any text, has signed one in `chainPem`. */
export function hasIssuerOf(bundlePem: string, chainPem: string): boolean {
  try {
    const chain = certificatesIn(chainPem);
    return certificatesIn(bundlePem).some((ca) => chain.some((one) => one.checkIssued(ca) && one.verify(ca.publicKey)));
  } catch {
    return false;
  }
}

/** Returns the certificates of a PEM text. Throws if one is malformed. */
export const certificatesIn = (text: string): readonly X509Certificate[] =>
  pemBlocks(text)
    .filter(({ label }) => label === 'CERTIFICATE')
    .map(({ pem }) => new X509Certificate(pem));
