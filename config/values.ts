import { assert } from '../base/assert.ts';
import type { FileReader } from '../io/interfaces.ts';
import { nodeFiles } from '../io/node/files.ts';
import {
  accepts,
  defaultOf,
  type Mode,
  rowOf,
  type Setting,
  type Table,
  type Value,
  type ValuesOf,
} from './setting.ts';
import { suggestion } from './suggest.ts';
import { UsageError } from './usage-error.ts';
import { formatValue, isList, parseInteger, parseValue, VALUE_TYPES } from './value-types.ts';

/** The origin of a value. `derived` values are set by the program. */
export interface Source {
  readonly kind: 'default' | 'derived' | 'cluster' | 'file' | 'variable' | 'flag';
  /** The name of a variable, or `FILE line 7`. */
  readonly place?: string;
}

/** Unparsed values by name. */
export type Texts = Readonly<Record<string, string>> | ReadonlyMap<string, string>;

/** One unparsed value with its origin. */
export interface Input {
  readonly name: string;
  readonly text: string;
  readonly source: Source;
}

/** The values that are set, by name. */
export type Entries = Readonly<Record<string, { readonly value: Value; readonly source: Source }>>;

/** Read access to the values of any table that includes the rows `T`. */
export interface Flags<T extends Table> {
  readonly get: <Name extends keyof T & string>(name: Name) => ValuesOf<T>[Name];
  readonly has: (name: keyof T & string) => boolean;
  readonly files: FileReader;
}

type Changes<V> = { readonly [Name in keyof V]?: V[Name] | undefined };

/** The immutable, parsed values of a table's settings, each with its source. */
export class Values<V, M extends Mode | undefined = undefined> {
  readonly mode: M;
  /** Reads the files with the keys of the archive, of the stored objects and of other stores. */
  readonly files: FileReader;
  readonly #table: Table;
  readonly #entries: Entries;

  constructor(table: Table, mode: M, entries: Entries = {}, files = nodeFiles) {
    this.files = files;
    this.mode = mode;
    this.#table = table;
    this.#entries = entries;
  }

  /** Returns the value or the mode's default. Without either it is '', false, [] or, for a number, undefined. */
  get<Name extends keyof V & string>(name: Name): V[Name] {
    return (this.#entries[name]?.value ?? this.#default(name)) as V[Name];
  }

  /** Returns the value if it is set, ignoring the default. */
  given<Name extends keyof V & string>(name: Name): V[Name] | undefined {
    return this.has(name) ? this.get(name) : undefined;
  }

  /** Returns an integer whose bounds depend on other settings. Errors: UsageError. */
  within(name: keyof V & string, bounds: Pick<Setting, 'min' | 'max'>): number {
    return parseInteger(this.textOf(name), bounds, name);
  }

  /** Reports whether the value comes from anywhere but the table's defaults. */
  has(name: keyof V & string): boolean {
    return Object.hasOwn(this.#entries, name);
  }

  /** Returns the names for which `has` is true. */
  names(): readonly (keyof V & string)[] {
    return Object.keys(this.#entries) as (keyof V & string)[];
  }

  /** Returns the canonical text, which parses to the same value. */
  textOf(name: keyof V & string): string {
    return formatValue(this.get(name) as Value | undefined, this.#row(name));
  }

  sourceOf(name: keyof V & string): Source {
    return this.#entries[name]?.source ?? { kind: 'default' };
  }

  /** Sets derived values, also of managed settings. Undefined values are skipped. */
  with(values: Changes<V>): Values<V, M> {
    return this.#copy({ ...this.#entries, ...derivedEntries(values) });
  }

  /** Like `with`, but keeps the values that are set. */
  withDefaults(values: Changes<V>): Values<V, M> {
    return this.#copy({ ...derivedEntries(values), ...this.#entries });
  }

  /** Returns the same values on the machine that has these files. */
  on(files: FileReader): Values<V, M> {
    return new Values(this.#table, this.mode, this.#entries, files);
  }

  /** Resets settings to their defaults. */
  without(names: readonly string[]): Values<V, M> {
    return this.#copy(Object.fromEntries(Object.entries(this.#entries).filter(([name]) => !names.includes(name))));
  }

  /** Parses and sets values of one source. Errors: as `withInputs`. */
  withTexts(texts: Texts, source: Source = { kind: 'flag' }): Values<V, M> {
    return this.withInputs(inputsOf(texts, source));
  }

  /** Parses and sets values; later ones win. Errors: UsageError for a bad value or a name that the mode rejects. */
  withInputs(inputs: readonly Input[]): Values<V, M> {
    const entries = { ...this.#entries };
    for (const { name: spelled, text, source } of inputs) {
      const name = rowOf(this.#table, spelled)?.renamed ?? spelled;
      try {
        const row = this.#acceptedRow(name);
        // An empty directory can stand only for one that is derived from other settings.
        if (text === '' && row.type === 'directory' && defaultOf(row, this.mode))
          throw new UsageError(`--${name} must not be empty`, name);
        entries[name] = { value: parseValue(text, row, name), source };
      } catch (error) {
        throw withPlace(error, source);
      }
    }
    return this.#copy(entries);
  }

  /** Returns the result of `read`. A UsageError about a setting from a file or a variable names that place. */
  check<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      throw withPlace(error, error instanceof UsageError ? this.#entries[error.setting ?? '']?.source : undefined);
    }
  }

  /** Returns the flags that give these settings to another program. */
  toArguments(names: readonly (keyof V & string)[]): readonly string[] {
    return names.flatMap((name) => {
      const row = this.#row(name);
      const texts = isList(row) && row.separator ? this.textOf(name).split(row.separator) : [this.textOf(name)];
      return texts.map((text) => `--${name}=${text}`);
    });
  }

  /** Returns the form for a child process. It includes secret values. */
  toJSON(): { readonly mode: M; readonly entries: Entries } {
    return { mode: this.mode, entries: this.#entries };
  }

  #copy(entries: Entries): Values<V, M> {
    return new Values(this.#table, this.mode, entries, this.files);
  }

  #default(name: string): Value | undefined {
    const row = this.#row(name);
    const text = defaultOf(row, this.mode);
    return text === undefined ? VALUE_TYPES[row.type].unset : parseValue(text, row, name);
  }

  #row(name: string): Setting {
    const row = this.#table[name];
    assert(row !== undefined, `the table has the setting ${name}`);
    return row;
  }

  #acceptedRow(name: string): Setting {
    const row = rowOf(this.#table, name);
    if (row === undefined)
      throw new UsageError(`unknown setting "${name}"${suggestion(name, Object.keys(this.#table))}`);
    const mode: Mode | undefined = this.mode;
    if (mode === undefined || accepts(mode, row)) return row;
    const why = row.managed?.includes(mode) ? ', which manages this setting' : '';
    throw new UsageError(`--${name} cannot be used with ${MODE_NAMES[mode]}${why}`, name);
  }
}

const MODE_NAMES: Readonly<Record<Mode, string>> = {
  member: 'keelson member',
  apiserver: 'keelson apiserver',
  server: 'keelson server without --init or --join',
  master: 'a master (--init or --join)',
  up: 'keelson up',
  embedded: 'startCluster',
};

/** Parses the flags of a command that has a table of its own. Errors: UsageError. */
export function parseFlags<T extends Table>(table: T, texts: Texts): Values<ValuesOf<T>> {
  return new Values<ValuesOf<T>>(table, undefined).withTexts(texts);
}

/** Returns texts as inputs of one source. */
export function inputsOf(texts: Texts, source: Source): readonly Input[] {
  const pairs: readonly [string, string][] = texts instanceof Map ? [...texts] : Object.entries(texts);
  return pairs.map(([name, text]) => ({ name, text, source }));
}

function derivedEntries(values: object): Entries {
  const set = Object.entries(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(set.map(([name, value]) => [name, { value, source: { kind: 'derived' } }]));
}

function withPlace(error: unknown, source: Source | undefined): unknown {
  if (!(error instanceof UsageError) || error.place !== undefined || source?.place === undefined) return error;
  const { message, setting, item, conflict } = error;
  return new UsageError(`${message} (${source.place})`, { setting, item, conflict, place: source.place, cause: error });
}
