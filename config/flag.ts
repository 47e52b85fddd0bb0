import { resolve } from 'node:path';
import { goDurationMs } from '../base/go-duration.ts';
import { UsageError } from './usage-error.ts';

/** One flag of a command. */
export interface Flag {
  readonly name: string;
  /** Placeholder for the value (`URLS`). Absent for a switch, which also accepts `=true` and `=false`. */
  readonly value?: string;
  readonly help: string;
  readonly default?: string;
  /** May be given several times; the values are joined by commas. */
  readonly repeatable?: boolean;
  /** The separator of the values when it is not a comma, because a value may contain one. */
  readonly separator?: string;
  /** The only accepted values. Used for upstream flags whose other values Keelson does not implement. */
  readonly only?: readonly string[];
  /** Accepted and ignored, because the feature is not implemented. Not listed in --help. */
  readonly idle?: boolean;
  /** Why the flag is ignored or its values are restricted. Shown in messages and in the documentation. */
  readonly why?: string;
  /** The heading under which --help lists it. */
  readonly group?: string;
  /** For a deprecated name, the name of the flag that replaces it. */
  readonly renamed?: string;
}

/** The unparsed values that were given, by flag name. */
export type Given = ReadonlyMap<string, string>;

/**
 * Reports whether the flag exists only so that upstream command lines work. --help lists such flags in one paragraph.
 */
export function isForCompatibility(flag: Flag): boolean {
  return flag.help === '';
}

/** Parses the given values into typed ones. Every failure is a UsageError that names the flag. */
export class FlagReader {
  readonly #flags: ReadonlyMap<string, Flag>;
  readonly #given: Given;

  constructor(flags: readonly Flag[], given: Given) {
    this.#flags = new Map(flags.map((flag) => [flag.name, flag]));
    this.#given = given;
    for (const [name, value] of given) {
      const only = this.#flags.get(name)?.only;
      if (only !== undefined && !only.includes(value)) {
        const supported =
          only.length === 0
            ? ''
            : ` with the value "${value}": only ${only.map((v) => `"${v}"`).join(' or ')} is supported`;
        const why = this.#flags.get(name)?.why;
        throw new UsageError(`--${name} is not supported${supported}${why === undefined ? '' : ` (${why})`}`);
      }
    }
  }

  has(name: string): boolean {
    return this.#given.has(name);
  }

  get(name: string): string {
    return this.text(name);
  }

  /** Returns the flags that were given but have no effect. */
  idle(): readonly string[] {
    return [...this.#given.keys()].filter((name) => this.#flags.get(name)?.idle === true);
  }

  /** Returns the value, the default, or '' if there is neither. */
  text(name: string): string {
    return this.#given.get(name) ?? this.#flags.get(name)?.default ?? '';
  }

  /** Returns an absolute path. Errors: UsageError for an empty value, which typically comes from an unset variable. */
  directory(name: string): string {
    const text = this.text(name);
    if (text === '') throw new UsageError(`--${name} must not be empty`);
    return resolve(text);
  }

  list(name: string): readonly string[] {
    return this.text(name)
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  }

  bool(name: string): boolean {
    const text = this.text(name);
    const value = text === '' ? false : boolOf(text);
    if (value === undefined) throw new UsageError(`invalid value "${text}" for --${name}: must be true or false`);
    return value;
  }

  integer(name: string, low: number, high: number = Number.MAX_SAFE_INTEGER): number {
    const text = this.text(name);
    const value = Number(text);
    if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(value) || value < low || value > high) {
      const least = low === Number.MIN_SAFE_INTEGER ? 'a whole number' : `a whole number of at least ${low}`;
      const range = high === Number.MAX_SAFE_INTEGER ? least : `a whole number from ${low} to ${high}`;
      throw new UsageError(`invalid value "${text}" for --${name}: must be ${range}`);
    }
    return value;
  }

  port(name: string): number {
    return this.integer(name, 0, 65535);
  }

  /** Parses a Go duration (`1m30s`, `500ms`, `0`) into milliseconds. */
  durationMs(name: string): number {
    const text = this.text(name);
    const ms = goDurationMs(text);
    if (ms !== undefined) return ms;
    throw new UsageError(`invalid value "${text}" for --${name}: must be a duration such as 10s or 1m30s`);
  }

  /** Returns one or more http or https URLs with a host and a port. With `isLocal`, `unix://PATH` is allowed too. */
  urls(name: string, { isLocal = false } = {}): readonly string[] {
    const urls = this.list(name);
    if (urls.length === 0) throw new UsageError(`--${name} needs at least one URL`);
    return urls.map((url) => {
      if (isLocal && /^unix:\/\/./.test(url)) return url;
      this.#checkUrl(name, url);
      return withoutSlash(url);
    });
  }

  #checkUrl(name: string, url: string): void {
    const why = urlFault(url);
    if (why !== undefined) throw new UsageError(`invalid value "${url}" for --${name}: ${why}`);
  }
}

/** Parses a boolean as Go does; returns undefined for other text. Source: strconv.ParseBool. */
export function boolOf(text: string): boolean | undefined {
  if (/^(?:1|t|T|true|TRUE|True)$/.test(text)) return true;
  return /^(?:0|f|F|false|FALSE|False)$/.test(text) ? false : undefined;
}

/** Removes a trailing slash. Members are matched, and their IDs derived, by the exact text of their URLs. */
export function withoutSlash(url: string): string {
  return url.replace(/\/$/, '');
}

/** Returns the problem with a listen or advertise URL, or undefined if it is valid. */
export function urlFault(url: string): string | undefined {
  if (!/^https?:\/\//.test(url)) return 'URL must begin with http:// or https://';
  if (!URL.canParse(url)) return 'not a URL';
  const { pathname, search, hash, hostname } = new URL(url);
  if (hostname === '') return 'URL must have a host';
  if (pathname !== '/' || search !== '' || hash !== '') return 'URL must not contain a path';
  if (!/:\d+\/?$/.test(url)) return 'URL must have a port';
  return undefined;
}
