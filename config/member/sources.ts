import type { Flag, Given } from '../flag.ts';
import { UsageError } from '../usage-error.ts';
import { type Notice, readMemberFile } from './file.ts';

export type { Notice } from './file.ts';

/** The settings of a member, by the current names of flags. */
export interface MemberSettings {
  readonly settings: Given;
  /** Where settings that are not on the command line come from: a variable, or a line of a file. */
  readonly places: ReadonlyMap<string, string>;
  readonly notices: readonly Notice[];
}

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Collects a member's settings from the command line and ETCD_* variables or, as in etcd, only from the configuration
 * file if one is named. Errors: UsageError for an unreadable file, for a setting given both as a variable and as a
 * flag, and for one given under both its old and its new name.
 */
export function memberSettings(flags: readonly Flag[], given: Given, environment: Environment): MemberSettings {
  const file = given.get('config-file') ?? environment['ETCD_CONFIG_FILE'];
  if (file === undefined || file === '') return fromCommandLine(flags, given, environment);
  const { settings, places, notices } = readMemberFile(flags, file);
  return {
    settings: byNewNames(flags, settings),
    places: byNewNames(flags, places),
    notices: [
      {
        level: 'info',
        message:
          'loaded server configuration, other configuration command line flags and environment variables will be ignored if provided',
        fields: { path: file },
      },
      ...notices,
    ],
  };
}

/** Maps `listen-peer-urls` to `ETCD_LISTEN_PEER_URLS`. */
export const variableOf = (flag: string): string => `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;

/** Source: etcd pkg/flags/flag.go, SetFlagsFromEnv and verifyEnv. */
function fromCommandLine(flags: readonly Flag[], given: Given, environment: Environment): MemberSettings {
  const settings = new Map(given);
  const places = new Map<string, string>();
  const notices: Notice[] = [];
  for (const { name } of flags) {
    const variable = variableOf(name);
    const value = environment[variable] ?? '';
    if (value === '') continue;
    if (given.has(name))
      throw new UsageError(
        `conflicting environment variable ${variable} is shadowed by corresponding command-line flag (either unset environment variable or disable flag)`,
      );
    settings.set(name, value);
    places.set(name, variable);
    notices.push({
      level: 'info',
      message: 'recognized and used environment variable',
      fields: { 'variable-name': variable, 'variable-value': value },
    });
  }
  const known = new Set(flags.map(({ name }) => variableOf(name)));
  for (const variable of Object.keys(environment).filter((name) => name.startsWith('ETCD_') && !known.has(name)))
    notices.push({
      level: 'warn',
      message: 'unrecognized environment variable',
      fields: { 'environment-variable': variable },
    });
  return { settings: byNewNames(flags, settings), places: byNewNames(flags, places), notices };
}

function byNewNames(flags: readonly Flag[], settings: Given): Given {
  const renamed = new Map(flags.flatMap(({ name, renamed: now }) => (now === undefined ? [] : [[name, now]])));
  const result = new Map<string, string>();
  for (const [name, value] of settings) {
    const now = renamed.get(name);
    if (now !== undefined && settings.has(now))
      throw new UsageError(`cannot set --${name} and --${now} at the same time, please use --${now} only`);
    result.set(now ?? name, value);
  }
  return result;
}

/** Returns the result of `read`; an error about a setting that is not on the command line names its source. */
export function withPlaces<T>({ places }: MemberSettings, read: () => T): T {
  try {
    return read();
  } catch (error) {
    const flags = error instanceof UsageError ? [...error.message.matchAll(/--([a-z0-9-]+)/g)] : [];
    const place = flags.map(([, name = '']) => places.get(name)).find((found) => found !== undefined);
    if (place === undefined || !(error instanceof UsageError)) throw error;
    throw new UsageError(`${error.message} (${place})`);
  }
}
