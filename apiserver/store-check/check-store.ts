import { bytesOf, utf8Text } from '../../base/bytes.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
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
  const problemOf = async (versions: Versions, stored: KeyValue): Promise<Problem | undefined> => {
    try {
      return inspect(versions, await decrypted(versions[0], stored, options));
    } catch (error) {
      return { problem: 'unreadable', reason: unreadableText(error) };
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
  return { objects, findings: findings.sort((a, b) => (a.key < b.key ? -1 : 1)) };
}
