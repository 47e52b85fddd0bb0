import { isYamlNull, type YamlTree } from '../apiserver/scheme/yaml-tree.ts';
import { nodeFiles } from '../io/node/files.ts';
import { RETIRED_KEYS, YAML_SECTIONS } from './member/file-sections.ts';
import { rowOf, type Setting, type Table } from './setting.ts';
import { suggestion } from './suggest.ts';
import { MEMBER_SETTINGS } from './table/member.ts';
import { UsageError } from './usage-error.ts';
import { isList } from './value-types.ts';
import type { Input } from './values.ts';
import { readYamlSettings, type YamlSetting } from './yaml-settings.ts';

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

const NANOSECONDS_PER_MS = 1e6;

/**
 * Reads a configuration file. A member's keys follow etcd's rules: the last of repeated keys wins, and durations may be
 * nanoseconds. Unknown keys are ignored with a notice, as in etcd, or rejected with `isStrict`. Errors: UsageError with
 * the file and the line. Source: etcd server/embed/config.go, configFromFile.
 */
export function readSettingsFile(
  table: Table,
  path: string,
  { isStrict = false, files = nodeFiles } = {},
): FileSettings {
  const { settings, documents } = readYamlSettings(path, Object.keys(YAML_SECTIONS), '--config-file', files);
  const further = documents.slice(1).find((document) => !isYamlNull(document));
  if (isStrict && further !== undefined) reject(`${path} line ${further.line}`, 'only one YAML document is allowed');
  const inputs = new Map<string, Input>();
  const unknown: string[] = [];
  const repeated: string[] = [];
  const short: string[] = [];
  const seen = new Set<string>();
  for (const setting of settings) {
    const { keys, value, place } = setting;
    const shown = keys.join('.');
    const name = nameOf(keys);
    if (isStrict) assertTakesEffect(setting, { table, seen });
    if (seen.has(shown)) repeated.push(shown);
    if (!setting.isMerged) seen.add(shown);
    const row = rowOf(table, name);
    if (row === undefined || (RETIRED_KEYS.includes(shown) && !isOff(value))) {
      unknown.push(shown);
      continue;
    }
    const text =
      textOf(value, row, name) ?? reject(place, `"${shown}" must be ${isList(row) ? 'a list of values' : 'one value'}`);
    // etcd treats an empty list as unset.
    const isEmptyList = !isYamlNull(value) && isList(row) && row.default !== undefined && !isEtcdKey(name);
    if (text === '' && !isEmptyList) inputs.delete(name);
    else inputs.set(name, { name, text, source: { kind: 'file', place } });
    if (isShort(row, text)) short.push(`${shown}: ${text}`);
  }
  const notices = noticesOf(path, { unknown, repeated, short, documents: documents.length });
  return { inputs: [...inputs.values()], notices };
}

function assertTakesEffect(
  { keys, value, place, isAnchored }: YamlSetting,
  { table, seen }: { readonly table: Table; readonly seen: ReadonlySet<string> },
): void {
  const shown = keys.join('.');
  const name = nameOf(keys);
  if (seen.has(shown) && !isEtcdKey(name)) reject(place, `"${shown}" is set twice`);
  if (isYamlNull(value) || RETIRED_KEYS.includes(shown)) return;
  if (name === 'config-file') reject(place, 'a file cannot name another file');
  if (rowOf(table, name) !== undefined || isAnchored) return;
  const [first = '', part] = keys;
  const known = Object.keys(part === undefined ? { ...table, ...YAML_SECTIONS } : { ...YAML_SECTIONS[first] });
  const hint =
    shown === 'kube-apiserver-arg'
      ? '; write each of these flags as a key of its own'
      : suggestion(part ?? first, known);
  reject(place, `unknown setting "${shown}"${hint}`);
}

function reject(place: string, problem: string): never {
  throw new UsageError(`--config-file: ${place}: ${problem}`);
}

function nameOf([name = '', part]: YamlSetting['keys']): string {
  return part === undefined ? name : (YAML_SECTIONS[name]?.[part] ?? '');
}

const isEtcdKey = (name: string): boolean => Object.hasOwn(MEMBER_SETTINGS, name);

const isOff = (value: YamlTree): boolean => value.type === 'scalar' && !value.value;

/** Returns the value in command-line form: '' for no value, undefined if its shape does not fit the setting. */
function textOf(value: YamlTree, row: Setting, name: string): string | undefined {
  if (value.type !== 'scalar') return itemsOf(value, row)?.join(row.separator);
  const { source, value: read } = value;
  if (read === null) return '';
  if (row.type === 'switch') return switchOf(source) ?? source;
  if (row.type === 'duration' && isEtcdKey(name) && /^-?\d[\d_]*$/.test(source)) return `${Number(read)}ns`;
  // 010, 0x10, 1e4 and 10_000 are numbers; a name or a token that looks like one stays as it was written.
  return typeof read === 'number' && row.type === 'integer' ? String(read) : source;
}

function itemsOf(value: Exclude<YamlTree, { type: 'scalar' }>, row: Setting): readonly string[] | undefined {
  // Some texts, such as initial-cluster, have parts that are separated by commas.
  const fits = value.type === 'map' ? row.type === 'map' : isList(row) || row.type === 'text' || value.items.length < 2;
  const items =
    value.type === 'map'
      ? value.entries.map(({ source, value: item }) =>
          item.type === 'scalar' ? `${source}=${item.source}` : undefined,
        )
      : value.items
          .filter((item) => !isYamlNull(item))
          .map((item) => (item.type === 'scalar' ? item.source : undefined));
  return fits && items.every((item) => item !== undefined) ? items : undefined;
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
