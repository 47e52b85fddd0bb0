import { DerError, Tag } from '../base/der.ts';
import { type AlternativeName, parseAlternativeNames } from './alternative-names.ts';
import { ALTERNATIVE_NAMES, BASIC_CONSTRAINTS, parseExtensions } from './extensions.ts';
import { parseCertificate } from './pem-field.ts';
import { fieldsOf, itemsOf, parseDer } from './strict-der.ts';

/** The values of a certificate in an API object that validation reads. Its signature is not verified. */
export interface CertificateFacts {
  /** The flag of the extension basicConstraints. OpenSSL's own answer also depends on the key usage. */
  readonly isCa: boolean;
  /** The SubjectPublicKeyInfo in DER. */
  readonly publicKey: Buffer;
  readonly alternativeNames: readonly AlternativeName[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

const EXTENSIONS_TAG = 0xa3;

/** Parses a certificate from a client, in DER. Returns undefined if it is malformed. Source: RFC 5280 §4.1. */
export function parseCertificateFacts(bytes: Buffer): CertificateFacts | undefined {
  try {
    const [{ children: fields }] = fieldsOf(parseDer(bytes), [Tag.SEQUENCE, Tag.SEQUENCE, Tag.BIT_STRING]);
    // The fields that are sequences: the algorithm, the issuer, the validity, the subject and the key.
    const key = fields.filter(({ tag }) => tag === Tag.SEQUENCE)[4];
    const extensions = parseExtensions(fields.find(({ tag }) => tag === EXTENSIONS_TAG)?.children ?? []);
    const constraints = extensions.get(BASIC_CONSTRAINTS);
    const names = extensions.get(ALTERNATIVE_NAMES);
    const [flag] = constraints === undefined ? [] : itemsOf(parseDer(constraints), Tag.SEQUENCE);
    const certificate = parseCertificate(bytes);
    const notBeforeMs = Date.parse(certificate?.validFrom ?? '');
    const notAfterMs = Date.parse(certificate?.validTo ?? '');
    if (key === undefined || Number.isNaN(notBeforeMs + notAfterMs)) return undefined;
    return {
      isCa: flag?.tag === Tag.BOOLEAN && flag.content[0] === 0xff,
      publicKey: key.whole,
      alternativeNames: names === undefined ? [] : parseAlternativeNames(names),
      notBeforeMs,
      notAfterMs,
    };
  } catch (error) {
    if (error instanceof DerError) return undefined;
    throw error;
  }
}
