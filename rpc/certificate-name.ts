import type { Duplex } from 'node:stream';
import { type PeerCertificate, TLSSocket } from 'node:tls';

/** Returns the common name of the peer's verified certificate, if any. */
export function certificateNameOf(socket: Duplex): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  return commonNameIn(socket.getPeerCertificate());
}

/** Returns a certificate's common name. If it has several, returns the last, as Go does. */
export function commonNameIn(certificate: Partial<PeerCertificate> | undefined): string | undefined {
  const names: unknown = certificate?.subject?.CN;
  const name: unknown = Array.isArray(names) ? names.at(-1) : names;
  return typeof name === 'string' && name !== '' ? name : undefined;
}
