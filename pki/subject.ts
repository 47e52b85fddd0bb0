import { type DerElement, DerError, derChildren, derElement, Tag } from '../base/der.ts';
import { der, sequence, set, utf8String } from './der.ts';
import { type Element, fieldsOf, itemsOf, typeOf } from './strict-der.ts';

/** The subject of a certificate. For a client, the common name is the user, and the organizations are its groups. */
export interface Subject {
  readonly commonName?: string;
  readonly organizations?: readonly string[];
  /** Attributes that are no part of an identity, such as the country. */
  readonly details?: readonly Attribute[];
}

interface Attribute {
  /** The object identifier, as the hexadecimal digits of its content. */
  readonly type: string;
  readonly value: string;
}

const COMMON_NAME = '550403';
const ORGANIZATION = '55040a';
const COUNTRY = '550406';
const SERIAL_NUMBER = '550405';
/**
 * The attributes that Kubernetes' signers keep, in their order: country, province, locality, street, postal code,
 * organization, unit, common name, serial number. A requester therefore cannot choose a UID. Source: Go's pkix.Name.
 */
const KEPT = [COUNTRY, '550408', '550407', '550409', '550411', ORGANIZATION, '55040b', COMMON_NAME, SERIAL_NUMBER];

const latin1 = (content: Buffer): string => content.toString('latin1');
/** The string types that Go accepts in a name, by tag. */
const DECODERS = new Map<number, (content: Buffer) => string>([
  [Tag.UTF8_STRING, (content) => content.toString('utf8')],
  [Tag.NUMERIC_STRING, latin1],
  [Tag.PRINTABLE_STRING, latin1],
  [Tag.T61_STRING, latin1],
  [Tag.IA5_STRING, latin1],
  [Tag.BMP_STRING, (content) => Buffer.from(content).swap16().toString('utf16le')],
]);

/** Parses the subject of a request. Of several common names, the last one counts, as in Go. Errors: DerError. */
export function parseSubject(name: Element): Required<Subject> {
  const attributes = itemsOf(name, Tag.SEQUENCE)
    .flatMap((part) => itemsOf(part, Tag.SET))
    .filter((attribute) => KEPT.includes(typeOf(attribute)))
    .map(parseAttribute);
  const valuesOf = (wanted: string): string[] =>
    attributes.filter(({ type }) => type === wanted).map(({ value }) => value);
  return {
    commonName: valuesOf(COMMON_NAME).at(-1) ?? '',
    organizations: valuesOf(ORGANIZATION),
    details: attributes.filter(({ type }) => type !== COMMON_NAME && type !== ORGANIZATION),
  };
}

function parseAttribute(attribute: Element): Attribute {
  const [, { tag, content }] = fieldsOf(attribute, [Tag.OBJECT_IDENTIFIER, 'any']);
  const value = DECODERS.get(tag)?.(content);
  // Programs disagree on whether a zero ends the name.
  if (value === undefined || value.includes('\0'))
    throw new DerError('x509: invalid RDNSequence: invalid attribute value');
  return { type: typeOf(attribute), value };
}

/** Encodes a subject as an X.501 name. */
export function encodeSubject({ commonName = '', organizations = [], details = [] }: Subject): Buffer {
  const attributes = [
    ...details,
    ...organizations.map((value) => ({ type: ORGANIZATION, value })),
    ...(commonName === '' ? [] : [{ type: COMMON_NAME, value: commonName }]),
  ];
  return sequence(...attributes.sort((a, b) => KEPT.indexOf(a.type) - KEPT.indexOf(b.type)).map(encodeAttribute));
}

function encodeAttribute({ type, value }: Attribute): Buffer {
  // RFC 5280, appendix A, gives these two the type PrintableString.
  const isPrintable = (type === COUNTRY || type === SERIAL_NUMBER) && /^[A-Za-z0-9 '()+,./:=?-]*$/.test(value);
  const text = isPrintable ? der(Tag.PRINTABLE_STRING, Buffer.from(value)) : utf8String(value);
  return set(sequence(der(Tag.OBJECT_IDENTIFIER, Buffer.from(type, 'hex')), text));
}

/** Returns the subject of a trusted certificate as it is encoded there. Errors: DerError. */
export function encodedSubjectOf(certificate: Uint8Array): DerElement {
  const fields = derChildren(derElement(derElement(certificate).content));
  // version?, serial, signature, issuer, validity, subject
  const subject = fields[fields[0]?.tag === Tag.EXPLICIT_0 ? 5 : 4];
  if (subject === undefined) throw new DerError();
  return subject;
}

/**
 * Reports whether the subject of a verified certificate consists of plain strings, as Go requires. OpenSSL also reads
 * other encodings, in which a requester can hide a group from a signer that copies the subject.
 */
export function hasPlainSubject(certificate: Uint8Array): boolean {
  try {
    return derChildren(encodedSubjectOf(certificate))
      .flatMap(derChildren)
      .map(derChildren)
      .every(([type, value]) => type?.tag === Tag.OBJECT_IDENTIFIER && DECODERS.has(value?.tag ?? 0));
  } catch (error) {
    if (error instanceof DerError) return false;
    throw error;
  }
}
