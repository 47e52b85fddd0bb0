import { bytesOf, utf8Text } from '../../base/bytes.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import { readStoredObject } from '../registry/stored-object.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { valueBuffer } from '../store/object-store.ts';
import { faultOf } from '../store/unreadable.ts';
import { checkObject, type Problem } from './check-object.ts';
import {
  type CheckOptions,
  decrypted,
  resourceAt,
  storedResources,
  unreadableText,
  type Versions,
} from './stored-resources.ts';

export interface Finding extends Problem {
  readonly key: string;
}

export interface StoreCheck {
  /** The number of objects that were checked. */
  readonly objects: number;
  /** The findings, in key order. */
  readonly findings: readonly Finding[];
  /** The encryption keys that have decrypted at least one object. */
  readonly workingKeys: readonly string[];
}

/**
 * Checks every object of a store. `valuesUnder` yields the keys with a prefix, in any order and as of one revision.
 * `inspect` receives each decrypted value, and throws if it is unreadable. Errors: those of `valuesUnder`.
 */
export async function checkStore(
  valuesUnder: (prefix: string) => AsyncIterable<KeyValue>,
  options: CheckOptions,
  inspect = checkObject,
): Promise<StoreCheck> {
  const root = `${options.prefix}/`;
  const resources = await storedResources(valuesUnder, options);
  const working = new Set<string>();
  const failing = new Set<string>();
  const problemOf = async (versions: Versions, stored: KeyValue): Promise<Problem | undefined> => {
    const encryptedWith = keyNameOf(valueBuffer(stored));
    try {
      const problem = inspect(versions, await decrypted(versions[0], stored, options));
      working.add(encryptedWith);
      return problem;
    } catch (error) {
      if (encryptedWith === IDENTITY) return describePlain(versions, stored, error);
      if (error instanceof TransformError) failing.add(encryptedWith);
      return { problem: 'unreadable', reason: unreadableText(error), fault: faultOf(error), encryptedWith };
    }
  };
  const findings: Finding[] = [];
  let objects = 0;
  for await (const stored of valuesUnder(root)) {
    const found = resourceAt(resources, stored.key.slice(root.length));
    if (found === undefined) continue;
    objects++;
    const problem: Problem | undefined =
      typeof found === 'string' ? { problem: 'not-served', reason: found } : await problemOf(found, stored);
    if (problem !== undefined) findings.push({ key: utf8Text(bytesOf(stored.key)), ...problem });
  }
  // A key that decrypts nothing may only have the same name as the right one, so its values may be intact.
  const isDoubtful = ({ fault, encryptedWith = '' }: Finding): boolean =>
    fault === 'damaged' && failing.has(encryptedWith) && !working.has(encryptedWith) && !kmsNameOf(encryptedWith);
  return {
    objects,
    findings: findings
      .map((finding): Finding => (isDoubtful(finding) ? { ...finding, fault: 'missing-key' } : finding))
      .sort((a, b) => (a.key < b.key ? -1 : 1)),
    workingKeys: [...working].filter((name) => name !== IDENTITY).sort(),
  };
}

/** An `inspect` for `checkStore` that only decodes. */
export const decodeOnly: typeof checkObject = ([storage], value) => void readStoredObject(storage, value);

/** The name of the key of values that are not encrypted. */
export const IDENTITY = 'identity';

/** Returns the name of a KMS provider from that of its key, or undefined for another key. */
export const kmsNameOf = (keyName = ''): string | undefined => /^kms:(.*)/.exec(keyName)?.[1];

const MAX_PREFIX_BYTES = 256;

function keyNameOf(stored: Buffer): string {
  const match = /^k8s:enc:(\w+):v\d:([^:]*):/.exec(stored.toString('utf8', 0, MAX_PREFIX_BYTES));
  return match === null ? IDENTITY : `${match[1]}:${match[2]}`;
}

/** Without the provider `identity`, an intact plain value fails in the same way as a damaged one. */
function describePlain(versions: Versions, stored: KeyValue, error: unknown): Problem {
  const problem = { problem: 'unreadable', reason: unreadableText(error), encryptedWith: IDENTITY } as const;
  try {
    decodeOnly(versions, valueBuffer(stored));
    return { ...problem, fault: faultOf(error) };
  } catch (decoding) {
    return { ...problem, fault: faultOf(decoding) };
  }
}
