/** Finds the stored objects that some settings cannot read. */

import type { KmsIo, KmsProvider } from '../../../../apiserver/store/encryption/kms.ts';
import { checkStore, decodeOnly, type Finding, kmsNameOf } from '../../../../apiserver/store-check/check-store.ts';
import { printable } from '../../../../base/printable.ts';
import { parseEncryption } from '../../../../config/apiserver/encryption-options.ts';
import type { KvClient } from '../../../../etcd-client/kv-client.ts';
import type { KeyValue } from '../../../../proto/gen/etcd.ts';
import type { MasterMachine } from '../../state/directory.ts';
import { encryptionConfigOf } from '../../state/settings/secret-keys.ts';
import { textIn } from '../../state/settings/values.ts';
import { readPages } from '../../state/store.ts';
import { connectTo } from '../../state/store-client.ts';
import { type Encrypting, kmsOn, storePrefixOf, transformersOf } from '../stored-secrets.ts';
import { KEY_LIMITS } from './limits.ts';

/** Stored objects, and the machine whose plugins decrypt them. */
export interface ObjectSource {
  under(prefix: string): AsyncIterable<KeyValue>;
  readonly host: KmsIo;
}

export interface Survey {
  /** In key order. */
  readonly unreadable: readonly Finding[];
  /** The keys that have decrypted at least one object. */
  readonly workingKeys: readonly string[];
  /** The names of the KMS providers. */
  readonly providers: readonly string[];
  /** The problem of each unhealthy KMS plugin, by the name of its provider. */
  readonly outages: ReadonlyMap<string, string>;
}

/** Decrypts and decodes the objects of all resources. Errors: those of the source. */
export async function surveyObjects(settings: Encrypting, { under, host }: ObjectSource): Promise<Survey> {
  const stored = { prefix: storePrefixOf(settings), transformerOf: transformersOf(settings, kmsOn(host)) };
  const { findings, workingKeys } = await checkStore(under, stored, decodeOnly);
  const unreadable = findings.filter(({ problem }) => problem === 'unreadable');
  const plugins = pluginsOf(settings, host);
  return { unreadable, workingKeys, providers: plugins.map(({ name }) => name), outages: await findOutages(plugins) };
}

/** Returns the KMS providers of some settings. */
export function pluginsOf(settings: Encrypting, host: KmsIo): readonly KmsProvider[] {
  const config = encryptionConfigOf(settings);
  return config === undefined ? [] : parseEncryption(config, host).plugins;
}

/** Returns the problem of each unhealthy plugin, by name. */
export async function findOutages(plugins: readonly KmsProvider[]): Promise<Survey['outages']> {
  const checks = await Promise.all(plugins.map(async (plugin) => [plugin.name, await plugin.check()] as const));
  return new Map(checks.flatMap(([name, problem]) => (problem === undefined ? [] : [[name, problem]])));
}

/** Returns the unreadable objects that the settings `before` can read, or might read with another state of their KMS. */
export async function findWorse(
  { unreadable, providers }: Survey,
  before: Encrypting,
  source: ObjectSource,
): Promise<readonly Finding[]> {
  if (unreadable.length === 0) return [];
  const earlier = await surveyObjects(before, source);
  const faults = new Map(earlier.unreadable.map(({ key, fault }) => [key, fault]));
  const dropped = earlier.providers.filter((name) => !providers.includes(name));
  return unreadable.filter(
    ({ key, encryptedWith }) =>
      !faults.has(key) || (faults.get(key) !== 'damaged' && dropped.includes(kmsNameOf(encryptedWith) ?? '')),
  );
}

/**
 * Returns the objects whose key or provider a master's `own` file omits. A plugin that fails does not count: the master
 * must then run unready, because the others may need its vote. Errors: those of the source.
 */
export async function findOmitted(
  own: Encrypting,
  cluster: Encrypting,
  source: ObjectSource,
): Promise<readonly Finding[]> {
  const survey = await surveyObjects(own, source);
  const worse = await findWorse(survey, cluster, source);
  return worse.filter(({ encryptedWith }) => !survey.providers.includes(kmsNameOf(encryptedWith) ?? ''));
}

/** Returns the keys of the first objects, and the number of the others. */
export function nameObjects(objects: readonly Finding[]): string {
  const named = objects.slice(0, KEY_LIMITS.namedObjects).map(({ key }) => printable(key));
  return named.join(', ') + (objects.length > named.length ? ` and ${objects.length - named.length} more` : '');
}

/** Returns the `under` of running stores. */
export const valuesIn = (stores: readonly KvClient[]): ObjectSource['under'] =>
  async function* (prefix) {
    for (const kv of stores) for await (const page of readPages(kv, prefix, { limit: KEY_LIMITS.batch })) yield* page;
  };

/** Returns the endpoints of each store in --etcd-servers-overrides. */
export function otherStoresOf({ values }: Encrypting): readonly (readonly string[])[] {
  const lists = textIn(values, 'etcd-servers-overrides').match(/(?<=#)[^,]+/g) ?? [];
  return [...new Set(lists)].map((list) => list.trim().split(';'));
}

/** Runs `work` on the masters' store and the other ones. */
export function withStores<T>(
  settings: Encrypting,
  { kv, machine }: { readonly kv: KvClient; readonly machine: MasterMachine },
  work: (stores: readonly KvClient[]) => Promise<T>,
): Promise<T> {
  const others = otherStoresOf(settings).map((endpoints) => connectTo(machine, endpoints));
  return work([kv, ...others]).finally(() => Promise.all(others.map((other) => other.close())));
}
