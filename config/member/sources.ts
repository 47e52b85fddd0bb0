import { shell } from '../../base/shell-word.ts';
import type { FileReader } from '../../io/interfaces.ts';
import { nodeFiles } from '../../io/node/files.ts';
import type { Given } from '../flag.ts';
import { rowOf } from '../setting.ts';
import type { Settings } from '../settings.ts';
import { type FileSettings, type Notice, readSettingsFile } from '../settings-file.ts';
import { MEMBER_SETTINGS } from '../table/member.ts';
import { UsageError } from '../usage-error.ts';
import { type Input, inputsOf, Values } from '../values.ts';
import { isOpenByDefault, withImageDefaults, withoutV2 } from './image-defaults.ts';
import {
  assertSupported,
  type Environment,
  isImageVariable,
  isInImage,
  joinSources,
  readBitnamiConfiguration,
  warnOfUnreadFiles,
  withFileVariables,
} from './image-sources.ts';

export type { Notice } from '../settings-file.ts';
export type { Environment } from './image-sources.ts';

/** Parsed settings, and the messages about their sources to log once there is a logger. */
export interface LoadedSettings {
  readonly settings: Settings;
  readonly notices: readonly Notice[];
}

/** A member's settings. In the container image, `withImageDirectory` completes them. */
export interface MemberSources extends LoadedSettings {
  readonly image?: { readonly inputs: readonly Input[]; readonly environment: Environment; readonly isOpen: boolean };
}

/**
 * Collects a member's settings from the command line and ETCD_* variables or, as in etcd, only from the configuration
 * file if one is named. Errors: UsageError for an unreadable file, for a setting given both as a variable and as a
 * flag, and for one given under both its old and its new name.
 */
export function loadMemberSettings(given: Given, environment: Environment, files = nodeFiles): MemberSources {
  if (isInImage(environment)) return loadInImage(given, withFileVariables(environment, files), files);
  const { inputs, notices } = readSources(given, environment);
  return { settings: parse(inputs), notices };
}

/** Adds what the start scripts of Bitnami's image read, and the defaults of Keelson's. */
function loadInImage(given: Given, environment: Environment, files: FileReader): MemberSources {
  assertSupported(environment, { isEmpty: false });
  const own = readSources(given, environment);
  // The scripts enable authentication for this variable even if etcd reads only a file.
  const password = { inputs: readVariables(['root-password-file'], environment, 'ETCD'), notices: [] };
  const configured = readBitnamiConfiguration(environment, files);
  const { inputs, notices } = withoutV2([password, configured ?? []].flat().reduce(joinSources, own));
  const parsed = parse(inputs);
  const settings = withImageDefaults(parsed, { isConfigured: configured !== undefined });
  return {
    settings,
    notices: [
      ...notices.filter(({ fields }) => !isImageVariable(String(fields['environment-variable']))),
      ...warnOfUnreadFiles(configFileOf(given, environment), files),
    ],
    image: { inputs, environment, isOpen: isOpenByDefault(parsed, settings, environment) },
  };
}

const configFileOf = (given: Given, environment: Environment): string | undefined =>
  given.get('config-file') ?? environment['ETCD_CONFIG_FILE'];

function readSources(given: Given, environment: Environment): FileSettings {
  const file = configFileOf(given, environment);
  return file ? fromFile(file) : fromCommandLine(given, environment);
}

function parse(inputs: readonly Input[]): Settings {
  for (const { name } of inputs) {
    const now = rowOf(MEMBER_SETTINGS, name)?.renamed;
    if (inputs.some((other) => other.name === now))
      throw new UsageError(
        `cannot set --${name} and --${now} at the same time, please use ${shell`--${String(now)}`} only`,
      );
  }
  // `Settings.of` would load the API server's rows into the member's program.
  const defaults: Settings = new Values(MEMBER_SETTINGS, 'member');
  return defaults.withInputs(inputs);
}

function fromFile(file: string): FileSettings {
  const { inputs, notices } = readSettingsFile(MEMBER_SETTINGS, file);
  return {
    inputs,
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
export const variableOf = (flag: string, prefix = 'ETCD'): string =>
  `${prefix}_${flag.toUpperCase().replaceAll('-', '_')}`;

/** Source: etcd pkg/flags/flag.go, SetFlagsFromEnv and verifyEnv. */
function fromCommandLine(given: Given, environment: Environment): FileSettings {
  const { inputs, notices } = readEtcdVariables(environment);
  const shadowed = inputs.find(({ name }) => given.has(name));
  if (shadowed !== undefined)
    throw new UsageError(
      `conflicting environment variable ${shadowed.source.place} is shadowed by corresponding command-line flag (either unset environment variable or disable flag)`,
    );
  return { inputs: [...inputsOf(given, { kind: 'flag' }), ...inputs], notices };
}

/** Reads the ETCD_* variables, with a notice for each. */
export function readEtcdVariables(environment: Environment): FileSettings {
  const names = Object.keys(MEMBER_SETTINGS);
  const inputs = readVariables(names, environment, 'ETCD');
  const notices: Notice[] = inputs.map(({ text, source }) => ({
    level: 'info',
    message: 'recognized and used environment variable',
    fields: { 'variable-name': source.place, 'variable-value': text },
  }));
  const known = new Set(names.map((name) => variableOf(name)));
  for (const variable of Object.keys(environment).filter((name) => name.startsWith('ETCD_') && !known.has(name)))
    notices.push({
      level: 'warn',
      message: 'unrecognized environment variable',
      fields: { 'environment-variable': variable },
    });
  return { inputs, notices };
}

/** Returns the settings whose variables are set and not empty. */
export function readVariables(names: readonly string[], environment: Environment, prefix: string): readonly Input[] {
  return names.flatMap((name): Input[] => {
    const place = variableOf(name, prefix);
    const text = environment[place];
    return text ? [{ name, text, source: { kind: 'variable', place } }] : [];
  });
}
