import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { pemBlocks } from '../../../base/pem.ts';
import { IO_LIMITS } from '../../limits.ts';
import type { TlsSource } from './source.ts';

/**
 * Returns a function that tracks an accepted connection, and closes it when its CA is removed from the trusted file.
 * `caPem` is the file's text when the handshake began. `onEnd` is called first.
 */
export function trackTrust(
  source: TlsSource,
  onEnd: (socket: TLSSocket) => void,
): (socket: TLSSocket, caPem: string) => void {
  const verifiedWith = new Map<TLSSocket, string>();
  let timer: NodeJS.Timeout | undefined;
  const check = async (): Promise<void> => {
    const { caPem } = await source.current();
    let cas: readonly X509Certificate[] | undefined;
    for (const [socket, before] of verifiedWith) {
      if (before === caPem || socket.destroyed) continue;
      verifiedWith.set(socket, caPem);
      cas ??= pemBlocks(caPem).map(({ pem }) => new X509Certificate(pem));
      if (caPem.includes(before) || isTrusted(socket, cas)) continue;
      onEnd(socket);
      socket.destroy();
    }
  };
  return (socket, caPem) => {
    if (!socket.authorized) return;
    if (verifiedWith.size === 0) timer = setInterval(check, IO_LIMITS.trustCheckMs).unref();
    verifiedWith.set(socket, caPem);
    socket.once('close', () => {
      verifiedWith.delete(socket);
      if (verifiedWith.size === 0) clearInterval(timer);
    });
  };
}

/**
 * Reports whether a client's certificate chain leads to one of the CAs. It verifies each signature, because Node links
 * a chain only by names, which the client chooses.
 */
function isTrusted(socket: TLSSocket, cas: readonly X509Certificate[]): boolean {
  try {
    let shown: DetailedPeerCertificate = socket.getPeerCertificate(true);
    for (let depth = 0; depth < IO_LIMITS.maxChainLength; depth++) {
      const certificate = new X509Certificate(shown.raw);
      if (cas.some((ca) => ca.raw.equals(certificate.raw) || certificate.verify(ca.publicKey))) return true;
      if (shown.issuerCertificate === undefined || shown.issuerCertificate === shown) return false;
      shown = shown.issuerCertificate;
      const issuer = new X509Certificate(shown.raw);
      if (!issuer.ca || !certificate.verify(issuer.publicKey)) return false;
    }
  } catch {
    // The client sent an issuer whose key cannot be read.
  }
  return false;
}
