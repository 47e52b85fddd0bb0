import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import type { Table } from '../../config/setting.ts';
import { SETTINGS } from '../../config/settings.ts';
import { kubeconfigPaths } from '../../kube-client/kubeconfig.ts';
import { PAST_ARCHIVE_FLAGS } from '../flags/past-flags.ts';
import type { Place } from './commands.ts';

const LOCAL_DIRECTORY = 'keelson-data';
const INPUT_DIRECTORIES = ['pki', 'from', 'from-wal-dir'];
const INPUT_ARGUMENTS = ['file', 'certificate'];

/** Extracts the paths from the flags whose text is more than one path. */
const PATHS_IN: Readonly<Record<string, (text: string) => readonly string[]>> = {
  'auth-token': (text) => text.match(/(?<=,(?:priv|pub)-key=)[^,]+/g) ?? [],
  'service-account-key-file': (text) => text.split(','),
  'tls-sni-cert-key': (text) => text.split('\n').flatMap((pair) => pair.replace(/:.*/, '').split(',')),
};

/** Returns the text of a flag, unless it is absent or empty. */
export function flagOf(command: Command, name: string): string | undefined {
  const option = command.options.find((one) => one.name() === name);
  return (option && command.getOptionValue(option.attributeName())) || undefined;
}

/** Returns the absolute directory that a command works on, if any. `master` returns that of this machine's master. */
export function directoryOf(command: Command, place: Place, master: () => string): string | undefined {
  const has = (...names: readonly string[]): boolean => names.some((name) => flagOf(command, name));
  const given = flagOf(command, 'data-dir');
  const masterUnless = (isElsewhere: unknown): string | undefined => given ?? (isElsewhere ? undefined : master());
  const url = flagOf(command, 'backup-url') ?? '';
  const choices: Readonly<Record<Place, () => string | undefined>> = {
    // These steps of an adoption work on kubeadm's files.
    master: () => (command.name() === 'adopt' && has('check', 'export', 'revert') ? undefined : (given ?? master())),
    installation: () => given ?? [master(), LOCAL_DIRECTORY].find(existsSync),
    status: () => (given || has('endpoints') ? given : existsSync(LOCAL_DIRECTORY) ? LOCAL_DIRECTORY : master()),
    client: () => {
      if (has(...Object.keys(PAST_ARCHIVE_FLAGS))) return masterUnless(url);
      return has('kubeconfig')
        ? undefined
        : masterUnless(process.env['KUBECONFIG'] || kubeconfigPaths({}).some(existsSync));
    },
    reader: () => masterUnless(url),
    server: () => given ?? master(),
    restore: () => (has('snapshot-file') ? undefined : masterUnless(!has('pki'))),
    archive: () => (url.startsWith('file:///') ? fileURLToPath(url) : masterUnless(url)),
    none: () => undefined,
    caller: () => undefined,
  };
  const directory = choices[place]();
  return directory ? resolve(directory) : undefined;
}

/** Returns the file that a command creates for the user, if any. */
export const outputOf = (command: Command): string | undefined =>
  command.name() === 'save'
    ? command.args[0]
    : ['snapshot-file', 'save', 'export'].map((name) => flagOf(command, name)).find(Boolean);

/** Returns the files and directories that the user has named for a command to read, each with its flag or setting. */
export function* inputsOf(command: Command): Iterable<readonly [name: string, path: string | undefined]> {
  for (const option of command.options) {
    const name = option.name();
    const pathsIn = PATHS_IN[name];
    if (pathsIn !== undefined) for (const path of pathsIn(flagOf(command, name) ?? '')) yield [name, path.trim()];
    else if (option.flags.endsWith('<FILE>') || INPUT_DIRECTORIES.includes(name))
      yield [name, flagOf(command, name) ?? process.env[`ETCDCTL_${name.toUpperCase()}`]];
  }
  for (const [index, argument] of command.registeredArguments.entries())
    if (INPUT_ARGUMENTS.includes(argument.name())) yield [argument.name(), command.args[index]];
  if (command.name() !== 'set') return;
  for (const word of command.args[0]?.includes('=') ? command.args : [command.args.join('=')]) {
    const [name = '', text = ''] = word.replace(/^--/, '').split(/=(.*)/s);
    const type = (SETTINGS as Table)[name]?.type;
    for (const path of type === 'files' ? text.split(',') : type === 'file' ? [text] : []) yield [name, path];
  }
}
