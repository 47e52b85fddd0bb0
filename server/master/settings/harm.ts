import { parseServiceRanges } from '../../../apiserver/allocation/service-network.ts';
import { covers, parseCidr } from '../../../apiserver/api/meta/ip.ts';
import { parseEncryptionConfiguration } from '../../../apiserver/store/encryption/config.ts';
import { groupResourceOf } from '../../../apiserver/store/encryption/resource-names.ts';
import { identity } from '../../../apiserver/store/encryption/transformer.ts';
import type { TOPICS, Topic } from '../../../config/setting.ts';
import type { NameIn } from '../../../config/settings.ts';
import { encryptionConfigOf, PROVIDER_CONFIG } from '../state/settings/secret-keys.ts';
import { type ClusterSettings, textIn, type Values } from '../state/settings/values.ts';
import { reveal, transformersOf } from './stored-secrets.ts';

/** A difference that would damage data or lock clients out. */
export interface Harm {
  readonly name: string;
  readonly effect: string;
}

type Running = Pick<ClusterSettings, 'values' | 'keys'>;

/** Returns the first harm of running with `values` in a cluster. `isAlone` means that it has no other master. */
export function findHarm(
  cluster: Running,
  values: Values,
  { isAlone = false }: { readonly isAlone?: boolean } = {},
): Harm | undefined {
  for (const [name, rule] of Object.entries(RULES)) {
    const before = itemsOf(cluster.values, name);
    if (typeof rule !== 'string' && !rule.isSafe(before, itemsOf(values, name)))
      return { name, effect: `${rule.effect} (the cluster has ${before.join() || 'none'})` };
  }
  const next = { values, keys: cluster.keys };
  if (encryptionConfigOf(cluster) === encryptionConfigOf(next)) return undefined;
  if (!canRead(next, cluster))
    return {
      name: PROVIDER_CONFIG,
      effect:
        'the stored objects would be unreadable without the key or provider that writes them now; keep that until all are rewritten',
    };
  if (isAlone || canRead(cluster, next)) return undefined;
  const effect = 'masters without its first key could not read new objects; first add that key in second place';
  return { name: PROVIDER_CONFIG, effect };
}

type Items = readonly string[];

type Rule = Pick<Harm, 'effect'> & { readonly isSafe: (before: Items, after: Items) => boolean };
type GuardedTopic = { [T in Topic]: (typeof TOPICS)[T]['guardsData'] extends true ? T : never }[Topic];

/** The rule for each setting that data depends on. `findHarm` judges the keys by trying them. */
const RULES: Readonly<Record<NameIn<GuardedTopic>, Rule | 'harmless' | 'keys'>> = {
  'etcd-prefix': {
    effect: 'the existing objects would not be found',
    isSafe: (before, after) => before.join().replace(/\/+$/, '') === after.join().replace(/\/+$/, ''),
  },
  'etcd-servers-overrides': {
    effect: 'masters would keep one resource in different stores',
    isSafe: (before, after) => movedResources(before) === movedResources(after),
  },
  'service-cluster-ip-range': {
    effect: 'existing Services would lose their addresses',
    isSafe: (before, after) => {
      const [old, now] = [parseServiceRanges(before.join()), parseServiceRanges(after.join())];
      if (typeof old === 'string' || typeof now === 'string') return before.join() === after.join();
      return old.every(({ first, last }, i) => now[i]?.first === first && now[i].last >= last);
    },
  },
  'cluster-cidr': {
    effect: 'existing nodes would have ranges outside the Pod network',
    isSafe: (before, after) => {
      const rangesOf = (cidrs: Items) => cidrs.flatMap((cidr) => parseCidr(cidr) ?? []);
      return rangesOf(before).every((old) => rangesOf(after).some((now) => covers(now, old)));
    },
  },
  'service-account-issuer': {
    effect: 'existing service-account tokens would be rejected; list the old issuer too',
    isSafe: ([signer], after) => signer === undefined || after.includes(signer),
  },
  'api-audiences': {
    effect: 'existing service-account tokens would be rejected; list an old audience too',
    isSafe: (before, after) => before.length === 0 || before.some((audience) => after.includes(audience)),
  },
  'encryption-provider-config': 'keys',
  'secrets-encryption': 'keys',
  'encryption-provider-config-automatic-reload': 'harmless',
  'service-node-port-range': 'harmless',
  'allocate-node-cidrs': 'harmless',
  'node-cidr-mask-size': 'harmless',
  'node-cidr-mask-size-ipv4': 'harmless',
  'node-cidr-mask-size-ipv6': 'harmless',
  addons: 'harmless',
  'coredns-image': 'harmless',
  'flannel-image': 'harmless',
  'flannel-cni-plugin-image': 'harmless',
  'kube-proxy-image': 'harmless',
};

function itemsOf(values: Values, name: string): Items {
  const items = textIn(values, name)
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean);
  return name === 'api-audiences' && items.length === 0 ? itemsOf(values, 'service-account-issuer') : items;
}

/** Events expire within an hour, so they may move at any time. */
const movedResources = (overrides: Items): string =>
  overrides
    .map((override) => override.replace(/#.*/, ''))
    .filter((resource) => resource !== '/events')
    .sort()
    .join();

/** Returns the resources that other stores hold and that cannot move, separated by commas. */
export const resourcesElsewhere = (values: Values): string => movedResources(itemsOf(values, 'etcd-servers-overrides'));

/** Encrypts a sample of every resource that either side names. Equal names of keys prove nothing. */
function canRead(reader: Running, writer: Running): boolean {
  // The keys of a KMS provider are in each machine's plugin, so only its name, which is in the prefix, is compared.
  const [read, write] = [transformersOf(reader, () => identity), transformersOf(writer, () => identity)];
  const sample = Buffer.from('{"kind":"Sample"}');
  return [reader, writer]
    .flatMap((side) => encryptionConfigOf(side) ?? [])
    .flatMap((config) => parseEncryptionConfiguration(config).resources ?? [])
    .flatMap(({ resources = [] }) => resources.map(groupResourceOf))
    .every((resource) => reveal(read(resource), write(resource).toStorage(sample, ''), '')?.value.equals(sample));
}
