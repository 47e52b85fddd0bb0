import { checkServerIdentity, type PeerCertificate } from 'node:tls';

/**
 * Returns the check of a kubelet's certificate. A node chooses its own address, so the certificate of another node is
 * rejected even if it has that address. Certificates that name no node are verified by the address alone.
 */
export const kubeletIdentityCheck =
  (nodeName: string) =>
  (host: string, certificate: PeerCertificate): Error | undefined => {
    const name = String(certificate.subject?.CN);
    if (!name.startsWith('system:node:') || name === `system:node:${nodeName}`)
      return checkServerIdentity(host, certificate);
    return new Error(`the kubelet's certificate is that of ${name}, not of the node ${nodeName}`);
  };
