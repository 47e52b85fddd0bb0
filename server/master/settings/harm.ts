import { parseServiceRanges } from '../../../apiserver/allocation/service-network.ts';
import { covers, parseCidr } from '../../../apiserver/api/meta/ip.ts';
import type { GroupResource } from '../../../apiserver/errors.ts';
import { parseEncryptionConfiguration } from '../../../apiserver/store/encryption/config.ts';
import { kmsPrefixOf } from '../../../apiserver/store/encryption/kms.ts';
import { groupResourceOf } from '../../../apiserver/store/encryption/resource-names.ts';
import { identity } from '../../../apiserver/store/encryption/transformer.ts';
import type { TOPICS, Topic } from '../../../config/setting.ts';
import { type NameIn, Settings } from '../../../config/settings.ts';
import { encryptionConfigOf, PROVIDER_CONFIG } from '../state/settings/secret-keys.ts';
import { type ClusterSettings, textIn, type Values } from '../state/settings/values.ts';
import { reveal, transformersOf } from './stored-secrets.ts';

/** A difference that would damage data or lock clients out. */
export interface Harm {
  readonly name: string;
  readonly effect: string;
}

type Running = Pick<ClusterSettings, 'values' | 'keys'>;

interface Circumstances {
  /** The cluster has no other master. */
  readonly isAlone?: boolean;
  /** The KMS providers that are given up. Their resources may get any new key at once. */
  readonly lost?: readonly string[];
  /** The values come from `keelson config`. Only that has `--force`, so a lesser harm stops no start or recovery. */
  readonly isCommand?: boolean;
}

/** Returns the first harm of running with `values` in a cluster. */
export function findHarm(
  cluster: Running,
  values: Values,
  { isAlone = false, lost = [], isCommand = false }: Circumstances = {},
): Harm | undefined {
  for (const [name, rule] of Object.entries(RULES)) {
    const before = itemsOf(cluster.values, name);
    if (typeof rule !== 'string' && !rule.isSafe(before, itemsOf(values, name)))
      return { name, effect: `${rule.effect} (the cluster has ${before.join() || 'none'})` };
  }
  if (isCommand && allowsAnonymous(cluster.values) && !allowsAnonymous(values)) return NO_ANONYMOUS;
  const next = { values, keys: cluster.keys };
  if (encryptionConfigOf(cluster) === encryptionConfigOf(next)) return undefined;
  const resources = [cluster, next].flatMap(resourcesOf).filter((each) => !isWrittenBy(lost, cluster, each));
  if (!canRead(next, cluster, resources))
    return {
      name: PROVIDER_CONFIG,
      effect:
        'the stored objects would be unreadable without the key or provider that writes them now; keep that until all are rewritten, or if it is a lost KMS, run keelson secrets give-up',
    };
  if (isAlone || canRead(cluster, next, resources)) return undefined;
  const effect = 'masters without its first key could not read new objects; first add that key in second place';
  return { name: PROVIDER_CONFIG, effect };
}

const NO_ANONYMOUS: Harm = {
  name: 'anonymous-auth',
  effect:
    'nodes could not join with a token, and balancers without --kubeconfig, such as those of keelson setup, would neither learn of new masters nor see which are ready; instead, list the allowed paths under anonymous.conditions in authentication-config (docs/security/users.md)',
};

function allowsAnonymous(values: Values): boolean {
  const text = textIn(values, 'anonymous-auth');
  return text === '' || Settings.of('master', { 'anonymous-auth': text }).get('anonymous-auth');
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
      const old = parseServiceRanges(before.join());
      const now = parseServiceRanges(after.join());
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
  'kube-router-image': 'harmless',
};

function itemsOf(values: Values, name: string): Items {
  const items = textIn(values, name)
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean);
  return name === 'api-audiences' && items.length === 0 ? itemsOf(values, 'service-account-issuer') : items;
}

/** Returns the resources that are in other stores. It omits Events, which expire within an hour and so may move. */
const movedResources = (overrides: Items): string =>
  overrides
    .map((override) => override.replace(/#.*/, ''))
    .filter((resource) => resource !== '/events')
    .sort()
    .join();

/** Returns the resources that other stores hold and that cannot move, separated by commas. */
export const resourcesElsewhere = (values: Values): string => movedResources(itemsOf(values, 'etcd-servers-overrides'));

const SAMPLE = Buffer.from('{"kind":"Sample"}');

/**
 * Returns the transformers of a configuration without calling any KMS plugin, so only a provider's name counts. The
 * running masters compare its keys (`encryption/agreement.ts`).
 */
const withoutPlugins = (side: Running) => transformersOf(side, () => identity);

function resourcesOf(side: Running): readonly GroupResource[] {
  const config = encryptionConfigOf(side);
  const entries = config === undefined ? [] : (parseEncryptionConfiguration(config).resources ?? []);
  return entries.flatMap(({ resources = [] }) => resources.map(groupResourceOf));
}

const isWrittenBy = (names: readonly string[], side: Running, resource: GroupResource): boolean =>
  names.some((name) => String(withoutPlugins(side)(resource).toStorage(SAMPLE, '')).startsWith(kmsPrefixOf(name)));

/** Encrypts a sample of each resource. Equal names of keys prove nothing. */
function canRead(reader: Running, writer: Running, resources: readonly GroupResource[]): boolean {
  const read = withoutPlugins(reader);
  const write = withoutPlugins(writer);
  return resources.every((each) => reveal(read(each), write(each).toStorage(SAMPLE, ''), '')?.value.equals(SAMPLE));
}
