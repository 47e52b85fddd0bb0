import { DerError, Tag } from '../base/der.ts';
import { der, sequence } from './der.ts';
import { itemsOf, parseDer } from './strict-der.ts';

/** The kinds of name that Kubernetes' signers check and keep, with their tags. Source: RFC 5280 §4.2.1.6. */
const TAGS = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;
const KINDS = Object.keys(TAGS) as readonly (keyof typeof TAGS)[];

/** One name of the extension subjectAltName: the 4 or 16 bytes of an address, or ASCII text. */
export interface AlternativeName {
  readonly kind: keyof typeof TAGS;
  readonly value: Buffer;
}

/** Parses the extension's value, and drops names of other kinds. Errors: DerError. */
export function parseAlternativeNames(bytes: Buffer): readonly AlternativeName[] {
  return itemsOf(parseDer(bytes), Tag.SEQUENCE).flatMap(({ tag, content: value }) => {
    const kind = KINDS.find((one) => TAGS[one] === tag);
    if (kind === undefined) return [];
    if (kind === 'ip' && value.length !== 4 && value.length !== 16)
      throw new DerError(`x509: cannot parse IP address of length ${value.length}`);
    if (kind !== 'ip' && value.some((byte) => byte === 0 || byte > 0x7f))
      throw new DerError(`x509: SAN ${kind} name is malformed`);
    return [{ kind, value }];
  });
}

/** Encodes the extension's value. */
export const encodeAlternativeNames = (names: readonly AlternativeName[]): Buffer =>
  sequence(...names.map(({ kind, value }) => der(TAGS[kind], value)));
