import type { Traits } from './traits.ts';

/** Source: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (Sieve), OSDI 2022. */
export const BUG_CLASSES = ['intermediate state', 'stale state', 'unobserved state'] as const;

interface Row {
  readonly class: (typeof BUG_CLASSES)[number];
  /** Reports whether a controller with these traits can have the bug, and a fault then causes harm. */
  fits(traits: Traits): boolean;
}

const intermediate = (fits: Row['fits']): Row => ({ class: 'intermediate state', fits });
const stale = (fits: Row['fits']): Row => ({ class: 'stale state', fits: (t) => t.reads === 'cache' && fits(t) });
const unobserved = (fits: Row['fits']): Row => ({ class: 'unobserved state', fits });

/** Nothing is lost if a Pod is deleted and created again. */
const hasLastingChild = ({ children }: Traits): boolean => Object.values(children).some(({ kind }) => kind !== 'Pod');
/** Each such write is an event, which makes up for a missed one. */
const writesAppsPeriodically = ({ periodic }: Traits): boolean => ['time', 'counter'].includes(periodic?.writes ?? '');

/** The bugs that can be planted. README.md describes each, and the fault that shows it. */
export const BUGS = {
  'name-only-in-status': intermediate((t) => Object.values(t.children).some((child) => child.hasGeneratedName)),
  'finalizer-removed-first': intermediate((t) => t.cleanup === 'finalizer'),
  'marked-done-first': intermediate((t) => t.trigger === 'edge'),
  'created-only-together': intermediate((t) => t.first === 'main'),
  'removed-only-with-update': intermediate((t) => t.first === 'main'),
  'created-in-two-writes': intermediate(() => true),
  'ready-only-after-create': intermediate((t) => t.hasConditions),
  'migration-recorded-last': intermediate((t) => t.migrates),
  'finalizes-from-cache': stale((t) => t.cleanup === 'finalizer' && hasLastingChild(t)),
  'scales-down-from-cache': stale((t) => t.children.extra.kind !== 'Pod'),
  'sweeps-from-cache': stale((t) => t.cleanup === 'sweep' && hasLastingChild(t)),
  'creates-from-cache': stale((t) => t.children.extra.hasGeneratedName),
  'relist-hides-deletions': unobserved((t) => t.cleanup === 'sweep'),
  'relist-hides-changes': unobserved((t) => !writesAppsPeriodically(t)),
  'resumes-from-now': unobserved(() => true),
  'waits-for-higher-generation': unobserved((t) => t.trigger === 'edge' && t.cleanup !== 'finalizer'),
  'adopts-by-name': unobserved((t) => t.cleanup === 'sweep'),
} satisfies Record<string, Row>;

export type Bug = keyof typeof BUGS;
