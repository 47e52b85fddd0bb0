import { differingPaths, type Entry, isLock, type JsonObject, textAt, valueAt, without } from './entry.ts';

/** Objects, or one field of them, that are left out of comparisons. */
export interface IgnoreRule {
  readonly kind: RegExp;
  readonly name: RegExp;
  readonly field: RegExp | undefined;
  /** The value of --ignore, for a rule of the user's. */
  readonly text?: string;
}

/** Parses `KIND[/NAME][:FIELD]`, in which `*` matches any text. Returns undefined if the text has another form. */
export function parseIgnoreRule(text: string): IgnoreRule | undefined {
  const [, kind, name = '*', field] = /^([\w*]+)(?:\/([^:]+))?(?::\.?(.+))?$/.exec(text) ?? [];
  if (kind === undefined) return undefined;
  return { kind: glob(kind, 'i'), name: glob(name), field: field === undefined ? undefined : glob(field) };
}

export const literally = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
/** Returns the pattern of a text in which `*` matches anything. */
export const glob = (text: string, flags = ''): RegExp =>
  new RegExp(`^${text.split('*').map(literally).join('.*')}$`, flags);

/** Records of what happened on the way, and allocations of the control plane. By `Kind.group`. */
const IGNORED_KINDS: ReadonlySet<string> = new Set([
  'Event.',
  'Event.events.k8s.io',
  'Lease.coordination.k8s.io',
  'LeaseCandidate.coordination.k8s.io',
  'ControllerRevision.apps',
  'IPAddress.networking.k8s.io',
  'RangeAllocation.',
  'ServiceCIDR.networking.k8s.io',
]);

/** Returns the part of an entry that is compared, or undefined if the whole entry is ignored. */
export function comparedPart(entry: Entry, rules: readonly IgnoreRule[]): JsonObject | undefined {
  if (isAlwaysIgnored(entry) || isLock(entry)) return undefined;
  const matching = rules.filter((rule) => matches(rule, entry));
  if (matching.some(({ field }) => field === undefined)) return undefined;
  if (matching.length === 0) return entry.body;
  return without(entry.body, (path) => matching.some(({ field }) => field?.test(path)));
}

/** Returns the values of --ignore that name no part of any of the entries. */
export function findUnusedRules(rules: readonly IgnoreRule[], entries: readonly Entry[]): readonly string[] {
  const applies = (rule: IgnoreRule, entry: Entry): boolean =>
    matches(rule, entry) && differingPaths(entry.body, comparedPart(entry, [rule])).length > 0;
  return rules.flatMap((rule) =>
    rule.text === undefined || entries.some((one) => applies(rule, one)) ? [] : rule.text,
  );
}

function matches(rule: IgnoreRule, { kind, name, namespace, key }: Entry): boolean {
  // The key of an object contains its plural, after the group if there is one.
  const plural = /^\/registry\/(?:[^/]*\.[^/]*\/)?([^/]+)/.exec(key)?.[1] ?? kind;
  return (
    [kind, plural].some((one) => rule.kind.test(one)) &&
    [name, `${namespace}/${name}`].some((one) => rule.name.test(one))
  );
}

function isAlwaysIgnored({ kind, group, namespace, name, body }: Entry): boolean {
  if (IGNORED_KINDS.has(`${kind}.${group}`)) return true;
  // The addresses of the API servers.
  if (/^(?:Endpoint|Service$)/.test(kind) && namespace === 'default' && name === 'kubernetes') return true;
  // A Deployment's history depends on the intermediate states that its controller saw.
  const isOfDeployment = textAt(body, 'metadata', 'annotations', 'deployment.kubernetes.io/revision') !== '';
  const isEmpty = valueAt(body, 'spec', 'replicas') === 0 && !valueAt(body, 'status', 'replicas');
  return kind === 'ReplicaSet' && isOfDeployment && isEmpty;
}
