import { type MergeRule, mergeRuleOf, runsOf } from './merge-rules.ts';

/** Values by name with labels. */
type Samples = ReadonlyMap<string, number>;

interface Family {
  readonly head: string;
  readonly rule: MergeRule;
  readonly series: Set<string>;
}

interface Scrape {
  readonly families: ReadonlyMap<string, Family>;
  readonly samples: Samples;
}

/** One process's samples at this merge and at the previous one. */
interface Source {
  readonly now: Samples;
  readonly before: Samples;
}

const EMPTY: Scrape = { families: new Map(), samples: new Map() };

/**
 * Merges the workers' metrics. Counters and histograms add up the increases since the previous merge: a plain sum would
 * fall when a worker restarts, and Prometheus would then count the rest as new. A series ends when no worker has it.
 */
export class MergedMetrics {
  #scrapes: ReadonlyMap<object, Scrape> = new Map();
  #merged: Samples = new Map();

  /** Takes the text of each running process. One that has not responded keeps its last values. */
  merge(texts: ReadonlyMap<object, string | undefined>): string {
    const scrapes = new Map<object, Scrape>();
    const families = new Map<string, Family>();
    const sources: Source[] = [];
    for (const [process, text] of texts) {
      const before = this.#scrapes.get(process) ?? EMPTY;
      const now = text === undefined ? before : parse(text);
      scrapes.set(process, now);
      sources.push({ now: now.samples, before: before.samples });
      for (const [name, family] of now.families)
        families.set(name, { ...family, series: new Set([...(families.get(name)?.series ?? []), ...family.series]) });
    }
    const samples = new Map<string, number>();
    for (const { rule, series } of families.values())
      for (const one of series) samples.set(one, mergeSeries(one, sources, { rule, previous: this.#merged.get(one) }));
    this.#scrapes = scrapes;
    this.#merged = samples;
    return Array.from(families.values(), (family) => format(family, samples)).join('\n');
  }
}

function mergeSeries(
  series: string,
  sources: readonly Source[],
  { rule, previous = 0 }: { readonly rule: MergeRule; readonly previous: number | undefined },
): number {
  const valuesOf = (some: readonly Source[]): number[] => some.flatMap(({ now }) => now.get(series) ?? []);
  const added = (): number => sources.reduce((sum, source) => sum + increase(source, series), 0);
  switch (rule) {
    case 'total':
      return previous + added();
    case 'mean':
      return previous + added() / sources.length;
    case 'sum':
      return valuesOf(sources).reduce((a, b) => a + b);
    case 'max':
      return Math.max(...valuesOf(sources));
    case 'min':
      return Math.min(...valuesOf(sources));
    case 'latest': {
      const recent = valuesOf(sources.filter((each) => increase(each, runsOf(series, each.now.get(series) ?? 0)) > 0));
      return recent.length > 0 ? Math.min(...recent) : previous;
    }
  }
}

/**
 * Returns the growth of a counter since the previous reading. A series that has fallen was deleted and created again,
 * so all of its value counts.
 */
function increase(source: Source, series: string): number {
  const now = source.now.get(series) ?? 0;
  const before = source.before.get(series) ?? 0;
  return now < before ? now : now - before;
}

/** Parses prom-client's output, in which an empty line separates the metrics. */
function parse(text: string): Scrape {
  const families = new Map<string, Family>();
  const samples = new Map<string, number>();
  for (const block of text.trimEnd().split('\n\n')) {
    const [help, typeLine = '', ...lines] = block.split('\n');
    const [, , name = '', type = ''] = typeLine.split(' ');
    const series = new Set<string>();
    for (const line of lines) {
      const one = line.slice(0, line.lastIndexOf(' '));
      series.add(one);
      samples.set(one, Number(line.slice(one.length + 1).replace('Inf', 'Infinity')));
    }
    // A later prom-client may add gauges.
    families.set(name, { head: `${help}\n${typeLine}\n`, rule: mergeRuleOf(name, type) ?? 'max', series });
  }
  return { families, samples };
}

const format = ({ head, series }: Family, samples: Samples): string =>
  head + Array.from(series, (one) => `${one} ${String(samples.get(one)).replace('Infinity', 'Inf')}\n`).join('');
