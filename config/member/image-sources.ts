/** Reads the variables and files that Bitnami's start scripts add to etcd's, by `image-table.ts`. */

import type { FileReader } from '../../io/interfaces.ts';
import { readText } from '../files.ts';
import { boolOf } from '../flag.ts';
import { rowOf } from '../setting.ts';
import { type FileSettings, type Notice, readSettingsFile } from '../settings-file.ts';
import { MEMBER_SETTINGS } from '../table/member.ts';
import { UsageError } from '../usage-error.ts';
import type { Input } from '../values.ts';
import { YAML_SECTIONS } from './file-sections.ts';
import { BITNAMI, FROM_FILES, IMAGE_VARIABLES } from './image-table.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Reports whether this process runs in the container image, with its defaults. */
export const isInImage = (environment: Environment): boolean =>
  boolOf(environment['KEELSON_IMAGE_DEFAULTS'] ?? '') === true;

/** Returns the variables with the content of each NAME_FILE as NAME. Errors: UsageError. */
export function withFileVariables(environment: Environment, files: FileReader): Environment {
  const read = FROM_FILES.flatMap((name) => {
    const path = environment[`${name}_FILE`];
    return path ? [[name, readText(path, `${name}_FILE`, files).replace(/\n+$/, '')]] : [];
  });
  return { ...environment, ...Object.fromEntries(read) };
}

/** Rejects the variables whose meaning would be lost. Errors: UsageError that shows no value. */
export function assertSupported(environment: Environment, { isEmpty }: { readonly isEmpty: boolean }): void {
  for (const row of IMAGE_VARIABLES) {
    if (row.fate !== 'rejected' || (row.needsEmpty && !isEmpty)) continue;
    const name = row.names.find((each) => environment[each] && row.when(environment[each]));
    if (name === undefined || (name === 'ALLOW_NONE_AUTHENTICATION' && hasPassword(environment))) continue;
    throw new UsageError(`${name} is not supported${row.when('yes') ? '' : ' with this value'}: ${row.text}`);
  }
}

const hasPassword = (environment: Environment): boolean => Boolean(environment['ETCD_ROOT_PASSWORD_FILE']);

/** Reports whether the table has a variable. */
export const isImageVariable = (name: string): boolean =>
  name.startsWith(BITNAMI.prefix) || IMAGE_VARIABLES.some(({ names }) => names.includes(name));

/**
 * Returns the settings of the mounted configuration file and of ETCD_CFG_ variables, which override it, or undefined if
 * there are neither. Errors: UsageError that names the file or the variable.
 */
export function readBitnamiConfiguration(environment: Environment, files: FileReader): FileSettings | undefined {
  const path = BITNAMI.files.find((each) => files.exists(each));
  const variables = Object.entries(environment).flatMap(([place, text]): Input[] =>
    place.startsWith(BITNAMI.prefix) && text
      ? [{ name: settingOf(place), text, source: { kind: 'variable', place } }]
      : [],
  );
  if (path === undefined) return variables.length > 0 ? { inputs: variables, notices: [] } : undefined;
  const { inputs, notices } = readSettingsFile(MEMBER_SETTINGS, path, { files });
  return {
    inputs: [...inputs.filter(({ name }) => !variables.some((each) => each.name === name)), ...variables],
    notices: [{ level: 'info', message: 'loaded server configuration', fields: { path } }, ...notices],
  };
}

/** Warns about mounted files that look like a configuration, but are not `configFile`. */
export function warnOfUnreadFiles(configFile: string | undefined, files: FileReader): readonly Notice[] {
  const message = `the configuration file is not read: mount it at ${BITNAMI.files[0]}, or set ETCD_CONFIG_FILE`;
  return BITNAMI.unreadFiles
    .filter((path) => path !== configFile && files.exists(path))
    .map((path) => ({ level: 'warn', message, fields: { path } }));
}

/** Source: libetcd.sh, etcd_setup_from_environment_variables. */
function settingOf(variable: string): string {
  const key = variable.slice(BITNAMI.prefix.length).toLowerCase().replaceAll('_', '-');
  const [, side, inner = ''] = /^(client|peer)-(.*)$/.exec(key) ?? [];
  const name = (key === 'client-cert-auth' ? key : YAML_SECTIONS[`${side}-transport-security`]?.[inner]) ?? key;
  if (rowOf(MEMBER_SETTINGS, name) !== undefined && name !== 'config-file') return name;
  throw new UsageError(`${variable} is not supported: a member has no setting "${key}"`);
}

/** Joins the settings of two sources, none of which may be dropped. Errors: UsageError if they contradict each other. */
export function joinSources(first: FileSettings, second: FileSettings): FileSettings {
  const placeOf = ({ name, source }: Input): string => source.place ?? `--${name}`;
  for (const one of first.inputs) {
    const other = second.inputs.find(({ name, text }) => name === one.name && text !== one.text);
    if (other !== undefined)
      throw new UsageError(
        `${placeOf(one)} and ${placeOf(other)} give ${one.name} different values: remove one of them`,
      );
  }
  return { inputs: [...first.inputs, ...second.inputs], notices: [...first.notices, ...second.notices] };
}
