import { type KeyObject, sign } from 'node:crypto';
import { pem } from '../../../pki/certificate.ts';
import {
  bitString,
  explicit,
  implicit,
  objectIdentifier,
  octetString,
  sequence,
  set,
  unsignedInteger,
  utf8String,
} from '../../../pki/der.ts';

/** Returns a PEM certificate signing request (PKCS#10) with an ECDSA key, as a client would create it. */
export function certificateRequest(
  keys: { readonly publicKey: KeyObject; readonly privateKey: KeyObject },
  subject: {
    readonly commonName: string;
    readonly organizations?: readonly string[];
    readonly dnsNames?: readonly string[];
  },
): string {
  const part = (oid: string, value: string): Buffer => set(sequence(objectIdentifier(oid), utf8String(value)));
  const { commonName, organizations = [], dnsNames = [] } = subject;
  const names = sequence(...dnsNames.map((name) => implicit(2, Buffer.from(name))));
  const extensions = sequence(sequence(objectIdentifier('2.5.29.17'), octetString(names)));
  const wanted = sequence(objectIdentifier('1.2.840.113549.1.9.14'), set(extensions));
  const info = sequence(
    unsignedInteger(Buffer.of(0)),
    sequence(...organizations.map((name) => part('2.5.4.10', name)), part('2.5.4.3', commonName)),
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    explicit(0, ...(dnsNames.length === 0 ? [] : [wanted])),
  );
  const algorithm = sequence(objectIdentifier('1.2.840.10045.4.3.2'));
  return pem('CERTIFICATE REQUEST', sequence(info, algorithm, bitString(sign('sha256', info, keys.privateKey))));
}
