/** The unit of a row. More is better for `/s`, and less for all others. */
export type Unit = '/s' | 'ms' | 'µs' | 's' | 'ms/s' | 'MB';

/** The figures of each round. Null stands for a client that did not recover. */
export type Figures = readonly (number | null)[];

/** The figures of one row. Samples with the same name are joined, so the sides can be measured separately. */
export interface Sample {
  readonly name: string;
  readonly unit: Unit;
  readonly ours?: Figures;
  readonly theirs?: Figures;
  /** For a row of CPU time, the part of `ours` that the busiest thread used. */
  readonly busiestThread?: Figures;
  /** The same for the member's thread. */
  readonly memberThread?: Figures;
}

/** Returns a row with the figures of both samples. */
export function joinSamples(earlier: Sample | undefined, later: Sample): Sample {
  const joined = { ...earlier, ...later };
  for (const column of ['ours', 'theirs', 'busiestThread', 'memberThread'] as const)
    if (earlier?.[column] && later[column]) joined[column] = [...earlier[column], ...later[column]];
  return joined;
}

/** What one section has measured, and the reason for each failure. */
export interface SectionResult {
  readonly samples: readonly Sample[];
  readonly failures: readonly string[];
  readonly seconds: number;
}

/** The contents of results.json. */
export interface Headline {
  readonly date: string;
  readonly commit: string;
  readonly machine: string;
  readonly versions: string;
  readonly scale: number;
  readonly commands: readonly string[];
  readonly sections: Readonly<Record<string, SectionResult>>;
  /** Keelson's side of the ordinary cluster on another version of Node. */
  readonly secondNode?: (SectionResult & { readonly version: string }) | undefined;
}

/** What a part of a section is given. Its processes and files are removed for it. */
export interface Run {
  readonly folder: string;
  /** Applies `--scale` to a size, a duration or a number of rounds. The result is a whole number above 0. */
  scaled(full: number): number;
  record(sample: Sample): void;
  /** Reports a failure after which the part can continue. */
  fail(reason: string): void;
}

/** Records a row of one side. */
export type Recorder = (name: string, unit: Unit, values: Figures) => void;

/** Returns the recorder for the column of a side. */
export const recorderOf =
  ({ record }: Run, side: string): Recorder =>
  (name, unit, values) =>
    side === 'etcd' || side === 'kubernetes'
      ? record({ name, unit, theirs: values })
      : record({ name, unit, ours: values });

/** Formats a number for the name of a row. */
export const countText = (count: number): string => count.toLocaleString('en');
