import { readText } from '../files.ts';
import { rowOf, type Setting, type Table } from '../setting.ts';
import { UsageError } from '../usage-error.ts';
import type { Input } from '../values.ts';
import { YamlFault, type YamlSetting, type YamlValue, yamlSettings } from '../yaml-settings.ts';
import { YAML_SECTIONS } from './file-sections.ts';

/** A log message about the settings. */
export interface Notice {
  readonly level: 'info' | 'warn';
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** The settings of a configuration file, by the names of flags. */
export interface FileSettings {
  readonly inputs: readonly Input[];
  readonly notices: readonly Notice[];
}

/** Settings of etcd's v2 store, which current clients do not need. */
const RETIRED: readonly string[] = ['enable-v2', 'enable-v2v3', 'experimental-enable-v2v3'];
const NANOSECONDS_PER_MS = 1e6;

/**
 * Reads etcd's configuration file, with etcd's rules: the last of repeated keys wins, durations are nanoseconds, and
 * unknown keys are ignored with a notice. Strings such as "10s", "true" and "a,b" are also accepted where etcd expects
 * a number, a switch or a list. Errors: UsageError with the file and the line. Source: etcd server/embed/config.go,
 * configFromFile.
 */
export function readSettingsFile(table: Table, path: string): FileSettings {
  const inputs = new Map<string, Input>();
  const [unknown, repeated, short]: [string[], string[], string[]] = [[], [], []];
  const { settings: said, documents } = parse(path);
  const seen = new Set<string>();
  for (const { path: keys, value, line } of said) {
    const shown = keys.join('.');
    if (seen.has(shown)) repeated.push(shown);
    seen.add(shown);
    const name = flagOf(keys);
    const flag = rowOf(table, name);
    if (flag === undefined || (RETIRED.includes(name) && !isOff(value))) {
      unknown.push(shown);
      continue;
    }
    const text = textOf(flag, value);
    if (text === undefined) throw new UsageError(`--config-file: ${path} line ${line}: "${shown}" must be one value`);
    if (text === '') inputs.delete(name);
    else inputs.set(name, { name, text, source: { kind: 'file', place: `${path} line ${line}` } });
    if (isShort(flag, text)) short.push(`${shown}: ${text}`);
  }
  return { inputs: [...inputs.values()], notices: noticesOf(path, { unknown, repeated, short, documents }) };
}

function parse(path: string): ReturnType<typeof yamlSettings> {
  const text = readText(path, '--config-file');
  try {
    return yamlSettings(text, Object.keys(YAML_SECTIONS));
  } catch (error) {
    if (!(error instanceof YamlFault)) throw error;
    const { line, message } = fromWebPage(text) ?? error;
    throw new UsageError(`--config-file: ${path} line ${line} ${message}`);
  }
}

/** Finds characters that are accidentally copied from web pages and chats, and that parser errors do not explain. */
function fromWebPage(text: string): { readonly line: number; readonly message: string } | undefined {
  const found = /[\u00a0\u2007\u200b\u202f]|^```/m.exec(text);
  if (found === null) return undefined;
  const line = text.slice(0, found.index).split('\n').length;
  const what =
    found[0] === '```' ? 'a Markdown code fence, which must be removed' : 'whitespace other than a plain space';
  return { line, message: `has ${what}` };
}

function flagOf([name = '', part]: YamlSetting['path']): string {
  return part === undefined ? name : (YAML_SECTIONS[name]?.[part] ?? '');
}

const isOff = (value: YamlValue | undefined): boolean =>
  value === undefined || (value.type === 'scalar' && (value.value === false || value.value === ''));

/** Returns the value in command-line form: '' for no value, undefined for a mapping. */
function textOf(flag: Setting, value: YamlValue | undefined): string | undefined {
  if (value === undefined) return '';
  if (value.type === 'map') return undefined;
  if (value.type === 'list') return value.items.join(flag.separator);
  const { source, value: read } = value;
  if (flag.type === 'switch') return switchOf(source) ?? source;
  if (flag.type === 'duration') return /^-?\d[\d_]*$/.test(source) ? `${Number(read)}ns` : source;
  // 010, 0x10, 1e4 and 10_000 are numbers; a name or a token that looks like one stays as it was written.
  return typeof read === 'number' && flag.type === 'integer' ? String(read) : source;
}

/** YAML 1.1 has more words for true and false than the command line. */
function switchOf(text: string): string | undefined {
  if (/^(?:y|yes|on)$/i.test(text)) return 'true';
  return /^(?:n|no|off)$/i.test(text) ? 'false' : undefined;
}

/** Reports whether a duration has no unit and is too small to have been meant as nanoseconds. */
function isShort(flag: Setting, text: string): boolean {
  const nanoseconds = flag.type === 'duration' ? Number(/^(\d+)ns$/.exec(text)?.[1] ?? 0) : 0;
  return nanoseconds > 0 && nanoseconds < NANOSECONDS_PER_MS;
}

function noticesOf(
  path: string,
  found: {
    readonly unknown: readonly string[];
    readonly repeated: readonly string[];
    readonly short: readonly string[];
    readonly documents: number;
  },
): readonly Notice[] {
  const warnings: readonly (readonly [boolean, string, Readonly<Record<string, unknown>>])[] = [
    [found.documents === 0, 'the configuration file is empty: every setting has its default', {}],
    [found.documents > 1, 'only the first document of the configuration file is read', { documents: found.documents }],
    [found.unknown.length > 0, 'ignored settings that are unknown or retired', { settings: found.unknown }],
    [found.repeated.length > 0, 'settings are repeated: the last one counts', { settings: found.repeated }],
    [found.short.length > 0, 'durations without a unit are nanoseconds', { settings: found.short }],
  ];
  return warnings
    .filter(([applies]) => applies)
    .map(([, message, fields]) => ({ level: 'warn', message, fields: { path, ...fields } }));
}
