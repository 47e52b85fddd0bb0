import { hash, type KeyObject, type X509Certificate } from 'node:crypto';
import { derChildren, derElement } from '../base/der.ts';
import { objectIdentifier } from './der.ts';

/** The object identifier of the extension. Source: RFC 5280 §4.2.1.2. */
export const SUBJECT_KEY_IDENTIFIER = '2.5.29.14';
const EXTENSIONS_TAG = 0xa3;

/** Returns the identifier for a new key: the SHA-1 of its SubjectPublicKeyInfo. */
export const keyIdentifier = (key: KeyObject): Buffer =>
  hash('sha1', key.export({ type: 'spki', format: 'der' }), 'buffer');

/** Returns the identifier that a trusted certificate gives its key, if any. Errors: DerError. */
export function keyIdentifierIn({ raw }: X509Certificate): Buffer | undefined {
  const wanted = objectIdentifier(SUBJECT_KEY_IDENTIFIER);
  const value = derChildren(derElement(derElement(raw).content))
    .filter(({ tag }) => tag === EXTENSIONS_TAG)
    .flatMap(derChildren)
    .flatMap(derChildren)
    .map(derChildren)
    .find(([type]) => type !== undefined && wanted.equals(type.whole))
    ?.at(-1);
  return value && Buffer.from(derElement(value.content).content);
}
