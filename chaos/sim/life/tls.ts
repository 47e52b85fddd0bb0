import type { X509Certificate } from 'node:crypto';
import type { Clock } from '../../../io/interfaces.ts';
import { certificatesIn } from '../../../pki/root-ca.ts';

/** One side of a connection: its certificate with its chain, and the CAs that it trusts. */
export interface TlsSide {
  readonly cert: string;
  readonly ca: string;
}

/** Verifies real certificates at a simulated date. It checks neither keys nor names. */
export class Verifier {
  readonly #clock: Clock;
  readonly #parsed = new Map<string, readonly X509Certificate[]>();
  readonly #signed = new Map<X509Certificate, Map<X509Certificate, boolean>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  parse(pem: string): readonly X509Certificate[] {
    const parsed = this.#parsed.get(pem) ?? certificatesIn(pem);
    this.#parsed.set(pem, parsed);
    return parsed;
  }

  /** Reports whether one of the CAs has signed a certificate or its intermediate. */
  isTrusted(cert: string, ca: string): boolean {
    return this.parse(cert).some((one) =>
      this.parse(ca).some((issuer) => {
        const known = this.#signed.get(one) ?? new Map();
        if (!known.has(issuer))
          this.#signed.set(one, known.set(issuer, one.checkIssued(issuer) && one.verify(issuer.publicKey)));
        return known.get(issuer);
      }),
    );
  }

  /** Returns OpenSSL's reason for rejecting a certificate, if it has one. */
  findFault(cert: string, ca: string): string | undefined {
    if (!this.isTrusted(cert, ca)) return 'unable to verify the first certificate';
    return this.#clock.wallMs() > Date.parse(this.parse(cert)[0]?.validTo ?? '')
      ? 'certificate has expired'
      : undefined;
  }

  /** Returns the client's error in a handshake with certificates on both sides. */
  shakeHands(client: TlsSide, server: TlsSide): string | undefined {
    return (
      this.findFault(server.cert, client.ca) ??
      (this.findFault(client.cert, server.ca) && 'the server closed the connection')
    );
  }
}
