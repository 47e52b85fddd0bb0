import { selects } from '../../apiserver/api/meta/label-selector.ts';
import type { Index, Stored } from '../../apiserver/controller-api/informer.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import type { LabelSelector } from '../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../apiserver/scheme/shapes.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';

/** Selection by labels through an index. A scan of the namespace for each selector would be quadratic. */

type Selector = LabelSelector | undefined | null;

const termOf = (namespace: string, key: string, value: string): string => `${namespace} ${key}=${value}`;

/** An object with very many labels is indexed by its namespace alone, and is a candidate for every selector. */
const byLabel: Index<Stored> = ({ metadata: { namespace = '', labels = {} } }) => {
  const entries = Object.entries(labels);
  return entries.length > WORKLOAD_LIMITS.indexedLabels
    ? namespace
    : entries.map(([key, value]) => termOf(namespace, key, value));
};

/** A label that must have one of some values. */
export interface Choice {
  readonly key: string;
  readonly values?: readonly string[] | undefined;
}

/** Returns a superset of a namespace's objects that satisfy all choices, ordered by name: those of the rarest choice. */
export function candidatesFor<T extends Stored>(
  tools: Tools,
  shape: Shape<T>,
  namespace: string,
  choices: readonly Choice[],
): readonly T[] {
  const [rarest] = choices
    .map(({ key, values }) => [...new Set(values)].map((value) => termOf(namespace, key, value)))
    .map((terms) => ({ terms, count: terms.reduce((sum, term) => sum + tools.count(shape, byLabel, term), 0) }))
    .sort((a, b) => a.count - b.count);
  if (rarest === undefined) return tools.list(shape, namespace);
  return [namespace, ...rarest.terms]
    .flatMap((term) => tools.indexed<T>(shape, byLabel, term))
    .sort((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1));
}

/** Returns the objects of a namespace that a selector selects, ordered by name. */
export function selectedBy<T extends Stored>(
  tools: Tools,
  shape: Shape<T>,
  namespace: string,
  selector: Selector,
): readonly T[] {
  if (!selector) return [];
  const choices = [
    ...Object.entries(selector.matchLabels ?? {}).map(([key, value]) => ({ key, values: [value] })),
    ...(selector.matchExpressions ?? []).filter(({ operator }) => operator === 'In'),
  ];
  return candidatesFor(tools, shape, namespace, choices).filter(({ metadata }) => selects(selector, metadata.labels));
}
