import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';

const NAME = 'keelson-server.service';
const SEARCH_PATH = ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map((root) => `${root}/systemd/system`);

/** What a master's unit gives its process. */
export interface Unit {
  readonly user: string | number | undefined;
  readonly groups: readonly (string | number)[];
  readonly workingDirectory: string;
  /** It includes the flags --config-file and --data-dir, as their variables. */
  readonly environment: Readonly<Record<string, string>>;
}

/**
 * Reads the master's unit with its drop-ins and environment files, which needs no running systemd. Returns undefined if
 * there is none. A unit whose configuration file is missing, as on a new machine, counts only if `restoresInto` is its
 * working directory. Source: systemd.unit(5), systemd.exec(5).
 */
export function readUnit({
  searchPath = process.env['SYSTEMD_UNIT_PATH']?.split(':') ?? SEARCH_PATH,
  restoresInto,
}: {
  readonly searchPath?: readonly string[];
  readonly restoresInto?: string | undefined;
} = {}): Unit | undefined {
  const settings = readSettings(searchPath.flatMap((folder) => folder || SEARCH_PATH));
  const all = (name: string): readonly string[] => settings.get(name) ?? [];
  if (all('ExecStart').length === 0) return undefined;
  const workingDirectory = all('WorkingDirectory').at(-1)?.replace(/^-/, '') ?? '/';
  const environment: Record<string, string> = Object.fromEntries([
    ...all('Environment')
      .flatMap(wordsOf)
      .map((word) => word.split(/=(.*)/s, 2))
      .filter(({ length }) => length === 2),
    ...all('EnvironmentFile').flatMap((path) => parseEnvironment(textOf(path.replace(/^-/, '')))),
  ]);
  const command = all('ExecStart')
    .join(' ')
    .replace(/\$\{?(\w+)\}?/g, (_, name: string) => environment[name] ?? '');
  const words = wordsOf(command).flatMap((word) => (word.startsWith('--') ? word.split(/=(.*)/s, 2) : word));
  for (const [flag, name] of Object.entries({
    '--config-file': 'KEELSON_CONFIG_FILE',
    '--data-dir': 'KEELSON_DATA_DIR',
  })) {
    const path = words.includes(flag) ? words[words.lastIndexOf(flag) + 1] : environment[name];
    if (path) environment[name] = path === 'none' ? path : resolve(workingDirectory, path);
  }
  const file = environment['KEELSON_CONFIG_FILE'];
  if (file?.startsWith('/') && !existsSync(file)) {
    if (restoresInto === undefined || resolve(restoresInto) !== workingDirectory) return undefined;
    Object.assign(environment, { KEELSON_CONFIG_FILE: 'none', KEELSON_DATA_DIR: workingDirectory });
  }
  const groups = [...all('Group').slice(-1), ...all('SupplementaryGroups').flatMap(wordsOf)].map(idOf);
  return { user: all('User').map(idOf).at(-1), groups, workingDirectory, environment };
}

/** Returns the values of each setting. An empty one discards those before it. */
function readSettings(folders: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const find = (name: string): readonly string[] => folders.map((folder) => join(folder, name)).filter(existsSync);
  const dropIns = find(`${NAME}.d`).flatMap((folder) => readdirSync(folder).filter((name) => name.endsWith('.conf')));
  const names = [NAME, ...[...new Set(dropIns)].sort().map((name) => `${NAME}.d/${name}`)];
  const text = names.flatMap((name) => find(name).slice(0, 1).map(textOf)).join('\n');
  const lines = text.replace(/^[ \t]*[#;].*\n/gm, '').replaceAll('\\\n', ' ');
  const settings = new Map<string, readonly string[]>();
  for (const [, name = '', value = ''] of lines.matchAll(/^[ \t]*(\w+)[ \t]*=[ \t]*(.*?)[ \t]*$/gm))
    settings.set(name, value === '' ? [] : [...(settings.get(name) ?? []), expandSpecifiers(value)]);
  return settings;
}

function expandSpecifiers(text: string): string {
  const values: Readonly<Record<string, string>> = {
    '%%': '%',
    '%E': '/etc',
    '%S': '/var/lib',
    '%t': '/run',
    '%H': hostname(),
  };
  return text.replace(/%./g, (specifier) => values[specifier] ?? specifier);
}

/** Unlike a shell, systemd expands nothing, and keeps spaces, quotes and `#` inside an unquoted value. */
function parseEnvironment(text: string): readonly (readonly string[])[] {
  const assignment = /^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|[^\n\\])*))/gms;
  return [...text.matchAll(assignment)].map(([, name = '', single, double, bare = '']) => [
    name,
    single ?? double?.replace(/\\(?:\n|(["\\`$]))/g, '$1') ?? bare.trimEnd().replace(/\\(?:\n|(.))/g, '$1'),
  ]);
}

const wordsOf = (text: string): readonly string[] =>
  (text.match(/(?:"(?:\\.|[^"\\])*"|'[^']*'|\S)+/g) ?? []).map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"|'([^']*)'/g, '$1$2').replace(/\\(.)/g, '$1'),
  );

const idOf = (text: string): string | number => (/^\d+$/.test(text) ? Number(text) : text);
const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
