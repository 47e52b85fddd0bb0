/** The gauges that add up. Any other is the same on all workers, or its largest value is the one that matters. */
const SUMMED =
  /^(?:apiserver_(?:flowcontrol_|current_inflight|longrunning)|process_\w+_bytes|nodejs_(?:active|heap|external)|workqueue_depth)/;
/** Its rate stays a share of the time, as with one thread. */
const AVERAGED = 'keelson_apiserver_thread_seconds_total';
const EARLIEST = 'process_start_time_seconds';

interface Family {
  readonly head: string;
  readonly isCumulative: boolean;
  /** By name with labels. */
  readonly samples: Map<string, number>;
}

type Scrape = ReadonlyMap<string, Family>;

/**
 * Merges the workers' metrics. Counters and histograms add up the increases since the previous merge: a plain sum would
 * fall when a worker restarts, and Prometheus would then count the rest as new. A series ends when no worker has it.
 */
export class MergedMetrics {
  #scrapes: ReadonlyMap<object, Scrape> = new Map();
  #merged: Scrape = new Map();

  /** Takes the text of each running process. One that has not responded keeps its last values. */
  merge(texts: ReadonlyMap<object, string | undefined>): string {
    const scrapes = new Map<object, Scrape>();
    const merged = new Map<string, Family>();
    for (const [source, text] of texts) {
      const before: Scrape = this.#scrapes.get(source) ?? new Map();
      const scrape = text === undefined ? before : parse(text);
      scrapes.set(source, scrape);
      for (const [name, family] of scrape) {
        const into = merged.get(name) ?? { ...family, samples: new Map<string, number>() };
        merged.set(name, into);
        for (const [series, value] of family.samples) {
          const known = into.samples.get(series);
          if (family.isCumulative) {
            const total = known ?? this.#merged.get(name)?.samples.get(series) ?? 0;
            const added = increase(before.get(name)?.samples.get(series) ?? 0, value);
            into.samples.set(series, total + added / (name === AVERAGED ? texts.size : 1));
          } else into.samples.set(series, known === undefined ? value : mergeGauge(name, known, value));
        }
      }
    }
    [this.#scrapes, this.#merged] = [scrapes, merged];
    return [...merged.values()].map(format).join('\n');
  }
}

const increase = (before: number, now: number): number => (now < before ? now : now - before);

function mergeGauge(name: string, a: number, b: number): number {
  if (SUMMED.test(name)) return a + b;
  return name === EARLIEST ? Math.min(a, b) : Math.max(a, b);
}

/** Parses prom-client's output, in which an empty line separates the metrics. */
function parse(text: string): Scrape {
  const families = new Map<string, Family>();
  for (const block of text.trimEnd().split('\n\n')) {
    const [help, typeLine = '', ...lines] = block.split('\n');
    const [, , name = '', type] = typeLine.split(' ');
    const samples = new Map<string, number>();
    for (const line of lines) {
      const space = line.lastIndexOf(' ');
      samples.set(line.slice(0, space), Number(line.slice(space + 1).replace('Inf', 'Infinity')));
    }
    families.set(name, {
      head: `${help}\n${typeLine}\n`,
      isCumulative: type === 'counter' || type === 'histogram',
      samples,
    });
  }
  return families;
}

const format = ({ head, samples }: Family): string =>
  head + Array.from(samples, ([series, value]) => `${series} ${String(value).replace('Infinity', 'Inf')}\n`).join('');
