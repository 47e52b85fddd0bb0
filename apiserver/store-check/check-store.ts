import { bytesOf, utf8Text } from '../../base/bytes.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import type { CustomResourceDefinition } from '../api/apiextensions/crd-schema.ts';
import { CRD_STORAGE_PATH, customResourceDefinitions } from '../api/apiextensions/custom-resource-definition.ts';
import { serviceAccounts } from '../api/core/service-account.ts';
import { KINDS } from '../api/kinds.ts';
import { storageDefinitionOf } from '../crd/definitions-of.ts';
import { crdStrategy } from '../crd/strategy.ts';
import { methodNotAllowed } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { groupResource } from '../registry/object-meta.ts';
import { objectFromStore, storedApiVersion } from '../registry/stored-form.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import type { TransformerOf } from '../store/encryption/encryption.ts';
import { TransformError } from '../store/encryption/transformer.ts';
import { valueBuffer } from '../store/object-store.ts';
import { UnreadableValue } from '../store/unreadable.ts';
import { checkObject, type Problem } from './check-object.ts';

export interface Finding extends Problem {
  readonly key: string;
}

export interface StoreCheck {
  /** The number of objects that were checked. */
  readonly objects: number;
  /** The findings, in key order. */
  readonly findings: readonly Finding[];
}

export interface CheckOptions {
  /** `/registry`, without a slash at the end. */
  readonly prefix: string;
  readonly transformerOf: TransformerOf;
}

type Versions = readonly [ResourceDefinition, ...ResourceDefinition[]];

/** Keys below the prefix that API servers keep for themselves. They are not objects of the API. */
const INTERNAL = new Set(['masterleases', 'peerserverleases', 'ranges', 'customresourcedefinitions', 'health']);

const CRDS = customResourceDefinitions({ customResourceDefinitions: crdStrategy });

/**
 * Checks every object of a store. `valuesUnder` yields the keys with a prefix, in any order and as of one revision.
 * Errors: those of `valuesUnder`.
 */
export async function checkStore(
  valuesUnder: (prefix: string) => AsyncIterable<KeyValue>,
  options: CheckOptions,
): Promise<StoreCheck> {
  const root = `${options.prefix}/`;
  const resources = builtInResources();
  for await (const stored of valuesUnder(`${root}${CRD_STORAGE_PATH}/`)) {
    const [storage, ...others] = customVersions(stored, options);
    if (storage !== undefined && !resources.has(storage.storagePath))
      resources.set(storage.storagePath, [storage, ...others]);
  }
  const findings: Finding[] = [];
  let objects = 0;
  for await (const stored of valuesUnder(root)) {
    const [first = '', second = ''] = stored.key.slice(root.length).split('/', 2);
    if (INTERNAL.has(first)) continue;
    objects++;
    const versions = resources.get(`${first}/${second}`) ?? resources.get(first);
    const problem = versions === undefined ? notServed(first, second) : problemOf(versions, stored, options);
    if (problem !== undefined) findings.push({ key: utf8Text(bytesOf(stored.key)), ...problem });
  }
  return { objects, findings: findings.sort((a, b) => (a.key < b.key ? -1 : 1)) };
}

/** Returns the storage versions of the built-in kinds, by storage path. */
function builtInResources(): Map<string, Versions> {
  const accounts = serviceAccounts(() => Promise.reject(methodNotAllowed()));
  const stored = [...KINDS, accounts, CRDS].filter((one) => one.stored && storedApiVersion(one) === apiVersionOf(one));
  return new Map(stored.map((definition) => [definition.storagePath, [definition]]));
}

/** Returns all versions of a CRD, served or not, the storage version first. An unreadable CRD has none. */
function customVersions(stored: KeyValue, options: CheckOptions): readonly ResourceDefinition[] {
  try {
    const crd = objectFromStore(CRDS, CRDS, decrypted(CRDS, stored, options), 0) as CustomResourceDefinition;
    return (crd.spec.versions ?? [])
      .toSorted((a, b) => Number(b.storage) - Number(a.storage))
      .map((version) =>
        storageDefinitionOf({ ...crd, spec: { ...crd.spec, versions: [{ ...version, storage: true }] } }),
      )
      .filter((definition) => definition !== undefined);
  } catch {
    // The CRD gets its own finding when it is checked.
    return [];
  }
}

const decrypted = (definition: ResourceDefinition, stored: KeyValue, { transformerOf }: CheckOptions): Buffer =>
  transformerOf(groupResource(definition)).fromStorage(valueBuffer(stored), stored.key).value;

function problemOf(versions: Versions, stored: KeyValue, options: CheckOptions): Problem | undefined {
  try {
    return checkObject(versions, decrypted(versions[0], stored, options));
  } catch (error) {
    if (error instanceof TransformError)
      return { problem: 'unreadable', reason: `the value cannot be decrypted: ${error.message}` };
    return {
      problem: 'unreadable',
      reason: error instanceof UnreadableValue ? error.message : 'the value is malformed',
    };
  }
}

const notServed = (first: string, second: string): Problem => ({
  problem: 'not-served',
  reason: first.includes('.') ? `no readable CRD defines ${second}.${first}` : `Keelson does not serve ${first}`,
});
