import type { Socket } from 'node:net';
import { type CertificateFields, clientIdentity, markRevoked } from './client-certificate.ts';

/** Decides whether client certificates are revoked. */
export interface CertificateGuard {
  /** Called for each connection with a verified certificate. Returns a function that reports whether it is revoked. */
  admit(fields: CertificateFields): () => boolean;
}

/** The connections that have a client certificate. */
export class GuardedSockets {
  readonly #guard: CertificateGuard;
  readonly #open = new Map<Socket, () => boolean>();

  constructor(guard: CertificateGuard) {
    this.#guard = guard;
  }

  /** Called before the first request. A revoked certificate then gets 401, as an expired one does. */
  add(socket: Socket): void {
    const { certificate, fields } = clientIdentity(socket);
    if (certificate === undefined || fields === undefined) return;
    const isRevoked = this.#guard.admit(fields);
    if (isRevoked()) markRevoked(socket, certificate.commonName);
    else
      this.#open.set(
        socket.once('close', () => this.#open.delete(socket)),
        isRevoked,
      );
  }

  /** Closes the connections whose certificates have been revoked, with their watches and streams. */
  dropRevoked(): void {
    for (const [socket, isRevoked] of this.#open) if (isRevoked()) socket.destroy();
  }
}
