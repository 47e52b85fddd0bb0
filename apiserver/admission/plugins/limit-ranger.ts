import type { LimitRange, LimitRangeItem } from '../../api/core/limit-range.ts';
import type { PersistentVolumeClaim } from '../../api/core/persistent-volume-claim.ts';
import type { Pod } from '../../api/core/pod.ts';
import { amountsOfPod } from '../../api/core/pod-amounts.ts';
import type { Container } from '../../api/core/pod-spec/containers.ts';
import { type Amounts, parseAmounts } from '../../api/core/pod-spec/resources.ts';
import { ownOf } from '../../scheme/json.ts';
import { SCHEME_LIMITS } from '../../scheme/limits.ts';
import { byName } from '../../scheme/lists.ts';
import { formatQuantity, type Quantity } from '../../scheme/quantity.ts';
import { changeOf, createdPod, joined } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

/**
 * Gives containers the requests and limits of the namespace's LimitRanges, and holds Pods and claims to their bounds.
 * Source: plugin/pkg/admission/limitranger.
 */
export function limitRanger({ objects }: Pick<AdmissionServices, 'objects'>): AdmissionPlugin {
  const rangesOf = ({ namespace, context }: AdmissionRequest) =>
    objects.list<LimitRange>('limitranges', namespace, context);
  return {
    name: 'LimitRanger',
    endpoints: ['pods', 'pods/resize', 'persistentvolumeclaims'],
    async mutate(request) {
      const pod = limitedPod(request);
      if (pod === undefined || isBeingDeleted(request)) return;
      for (const { spec } of await rangesOf(request)) setDefaults(pod, spec.limits ?? []);
    },
    async validate(request) {
      const checkLimit = limitCheckOf(request);
      if (checkLimit === undefined || isBeingDeleted(request)) return;
      for (const { spec } of await rangesOf(request)) {
        const why = joined((spec.limits ?? []).flatMap(checkLimit));
        if (why !== undefined) throw refused(request, why);
      }
    },
  };
}

/** The resources of a Pod change only through `resize`. */
const limitedPod = (request: AdmissionRequest): Pod | undefined =>
  createdPod(request) ?? changeOf<Pod>(request, 'pods', ['resize'])?.object;

const isBeingDeleted = ({ oldObject }: AdmissionRequest): boolean => Boolean(oldObject?.metadata?.deletionTimestamp);

type LimitCheck = (item: LimitRangeItem) => readonly string[];

/** Returns the check for this request, or undefined if LimitRanges do not apply. */
function limitCheckOf(request: AdmissionRequest): LimitCheck | undefined {
  const claim = changeOf<PersistentVolumeClaim>(request, 'persistentvolumeclaims');
  if (claim !== undefined) return (item) => newProblems(claim.object, claim.old, (one) => claimProblems(one, item));
  const pod = limitedPod(request);
  return pod === undefined ? undefined : (item) => podProblems(pod, request.oldObject as Pod | undefined, item);
}

/** A problem names its amount, so an update has the same one only if it leaves that amount unchanged. */
function newProblems<T>(next: T, old: T | undefined, check: (one: T) => readonly string[]): readonly string[] {
  const found = check(next);
  if (old === undefined || found.length === 0) return found;
  const known = new Set(check(old));
  return found.filter((problem) => !known.has(problem));
}

const NOTE = 'kubernetes.io/limit-ranger';

/** Fills in missing requests and limits, and notes them in an annotation. */
function setDefaults({ metadata, spec }: Pod, items: readonly LimitRangeItem[]): void {
  const own = items.filter(({ type }) => type === 'Container');
  const defaults = {
    requests: Object.assign({}, ...own.map(({ defaultRequest }) => defaultRequest)) as Record<string, string>,
    limits: Object.assign({}, ...own.map((item) => item.default)) as Record<string, string>,
  };
  let notedBytes = 0;
  const notes = (
    [
      ['container', spec.containers],
      ['init container', spec.initContainers],
    ] as const
  ).flatMap(([kind, containers]) =>
    (containers ?? []).flatMap((container) =>
      (['requests', 'limits'] as const).flatMap((part) => {
        // Validation rejects a Pod with so long an annotation, so its other containers need no defaults.
        if (notedBytes > SCHEME_LIMITS.maxAnnotationsBytes) return [];
        const names = fill(container, part, defaults[part]);
        notedBytes += names.join().length;
        const what = part === 'requests' ? 'request' : 'limit';
        return names.length === 0 ? [] : [`${names.join(', ')} ${what} for ${kind} ${container.name}`];
      }),
    ),
  );
  if (notes.length === 0) return;
  metadata.annotations = { ...metadata.annotations, [NOTE]: `LimitRanger plugin set: ${notes.join('; ')}` };
}

function fill({ resources }: Container, part: 'requests' | 'limits', defaults: Record<string, string>): string[] {
  const given = resources[part] ?? {};
  const missing = Object.keys(defaults).filter((name) => ownOf(given, name) === undefined);
  if (missing.length > 0) resources[part] = { ...defaults, ...given };
  return missing.sort();
}

const containersOf = ({ spec }: Pod): readonly Container[] => [
  ...(spec.containers ?? []),
  ...(spec.initContainers ?? []),
];

function podProblems(pod: Pod, old: Pod | undefined, item: LimitRangeItem): readonly string[] {
  if (item.type === 'Pod')
    return newProblems(pod, old, ({ spec }) =>
      problems(item, { requests: amountsOfPod(spec, 'requests'), limits: amountsOfPod(spec, 'limits') }),
    );
  if (item.type !== 'Container') return [];
  const before = byName(old && containersOf(old));
  const found: (readonly string[])[] = [];
  let count = 0;
  for (const container of containersOf(pod)) {
    const own = newProblems(container, before.get(container.name), ({ resources }) =>
      problems(item, { requests: parseAmounts(resources.requests), limits: parseAmounts(resources.limits) }),
    );
    found.push(own);
    count += own.length;
    if (count > SCHEME_LIMITS.maxReportedFaults) break;
  }
  return found.flat();
}

/** Claims have requests only. */
function claimProblems({ spec }: PersistentVolumeClaim, item: LimitRangeItem): readonly string[] {
  if (item.type !== 'PersistentVolumeClaim') return [];
  const requests = parseAmounts(spec.resources.requests);
  return [
    ...problems({ type: item.type, ...(item.min && { min: item.min }) }, { requests, limits: new Map() }),
    ...[...parseAmounts(item.max)].flatMap(([name, bound]) => {
      const rule = `maximum ${name} usage per ${item.type} is ${formatQuantity(bound)}`;
      const request = requests.get(name);
      if (request === undefined) return [`${rule}.  No request is specified`];
      return request.nanos > bound.nanos ? [`${rule}, but request is ${formatQuantity(request)}`] : [];
    }),
  ];
}

interface Usage {
  readonly requests: Amounts;
  readonly limits: Amounts;
}

const problems = (item: LimitRangeItem, usage: Usage): readonly string[] => [
  ...[...parseAmounts(item.min)].flatMap(([name, bound]) => tooLittle(item.type, [name, bound], usage) ?? []),
  ...[...parseAmounts(item.max)].flatMap(([name, bound]) => tooMuch(item.type, [name, bound], usage) ?? []),
  ...[...parseAmounts(item.maxLimitRequestRatio)].flatMap(
    ([name, bound]) => tooFarApart(item.type, [name, bound], usage) ?? [],
  ),
];

type Bound = readonly [name: string, bound: Quantity];

function tooLittle(type: string, [name, bound]: Bound, { requests, limits }: Usage): string | undefined {
  const rule = `minimum ${name} usage per ${type} is ${formatQuantity(bound)}`;
  const request = requests.get(name);
  const limit = limits.get(name);
  if (request === undefined) return `${rule}.  No request is specified`;
  if (request.nanos < bound.nanos) return `${rule}, but request is ${formatQuantity(request)}`;
  return limit !== undefined && limit.nanos < bound.nanos
    ? `${rule}, but limit is ${formatQuantity(limit)}`
    : undefined;
}

function tooMuch(type: string, [name, bound]: Bound, { requests, limits }: Usage): string | undefined {
  const rule = `maximum ${name} usage per ${type} is ${formatQuantity(bound)}`;
  const request = requests.get(name);
  const limit = limits.get(name);
  if (limit === undefined) return `${rule}.  No limit is specified`;
  if (limit.nanos > bound.nanos) return `${rule}, but limit is ${formatQuantity(limit)}`;
  return request !== undefined && request.nanos > bound.nanos
    ? `${rule}, but request is ${formatQuantity(request)}`
    : undefined;
}

function tooFarApart(type: string, [name, bound]: Bound, { requests, limits }: Usage): string | undefined {
  const rule = `${name} max limit to request ratio per ${type} is ${formatQuantity(bound)}`;
  const request = requests.get(name)?.nanos ?? 0n;
  const limit = limits.get(name)?.nanos ?? 0n;
  if (request === 0n) return `${rule}, but no request is specified or request is 0`;
  if (limit === 0n) return `${rule}, but no limit is specified or limit is 0`;
  const ratio = Number(limit) / Number(request);
  return ratio > Number(bound.nanos) / 1e9 ? `${rule}, but provided ratio is ${ratio.toFixed(6)}` : undefined;
}
