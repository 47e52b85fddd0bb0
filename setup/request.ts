import { isAbsolute, resolve } from 'node:path';
import { readText } from '../config/files.ts';
import type { Given } from '../config/flag.ts';
import { PLAN_FLAG_NAMES } from '../config/recovery-flags.ts';
import { rowOf } from '../config/setting.ts';
import { Settings, tableOf } from '../config/settings.ts';
import { SETUP_MASTER_FLAGS, SETUP_SETTING_FLAGS } from '../config/setup-flags.ts';
import { suggestion } from '../config/suggest.ts';
import { UsageError } from '../config/usage-error.ts';
import { type Flags, parseFlags } from '../config/values.ts';
import { requireJoinUrl } from '../server/master/membership/input.ts';
import { clusterTopicOf } from '../server/master/state/settings/topics.ts';
import { pick } from '../server/master/state/settings/values.ts';
import { parseCredentials } from './credentials.ts';
import { SETUP_LIMITS } from './limits.ts';
import { type Choices, INSTALLABLE, type Request, type Restore, type Role, type Texts } from './model.ts';
import { readMachineFlags, readRegistration } from './node-flags.ts';
import { parseSetupToken, rejectToken, type SetupToken } from './token.ts';

export interface RequestSources {
  /** The choices of an earlier run. */
  readonly earlier: Choices | undefined;
  readonly defaultName: string;
  /** Reads the file of a flag. Errors: UsageError. */
  read(path: string, flag: string): Promise<string>;
}

type SetupFlags = Flags<typeof SETUP_MASTER_FLAGS>;

/** The settings that setup chooses, or that would start the master in another way. */
const RESERVED = /^(?:init|token|data-dir|config-file|backup-key-file|backup-encryption|adopt)$/;
const NODE_NAME = /^(?=.{1,63}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/;

const RESTORE_SWITCHES = [...PLAN_FLAG_NAMES, 'give-up-lost-keys', 'allow-data-loss'] as const;

/** The first flag of a row needs one of the others. */
const RESTORE_NEEDS = [
  ['restore', 'backup-url'],
  ['restore', 'backup-key-file'],
  ['restore-timeline', 'restore'],
  ['backup-key-file', 'restore'],
  ['restore-snapshot', 'pki'],
  ['pki', 'restore-snapshot'],
  ...RESTORE_SWITCHES.map((name) => [name, 'restore', 'restore-snapshot'] as const),
] as const;

/** Parses the command line. Errors: UsageError. */
export async function readRequest(role: Role, given: Given, sources: RequestSources): Promise<Request> {
  const { earlier, defaultName, read } = sources;
  const flags = parseFlags(SETUP_MASTER_FLAGS, given);
  const name = flags.given('name') ?? earlier?.name ?? defaultName;
  if (!NODE_NAME.test(name) || name.startsWith('localhost'))
    throw new UsageError(`"${name}" cannot be the name of a node; set --name to a unique host name in lower case`);
  const machine = readMachineFlags(flags, earlier);
  const pinned = INSTALLABLE.find((each) => flags.has(`${each}-version`));
  if (pinned !== undefined && !flags.get('install')) throw new UsageError(`--${pinned}-version needs --install`);
  const settings = readSettings(flags, given);
  const file = flags.given('backup-credentials-file');
  if (file === '-' && flags.get('token-file') === '-')
    throw new UsageError('only one of --token-file and --backup-credentials-file can be standard input');
  if (role === 'worker' && earlier === undefined && !flags.has('join'))
    throw new UsageError('--join is required; run sudo keelson setup join-commands on a master to get the command');
  const restore = readRestore(flags);
  // The settings of an interrupted setup must not override those of a restored cluster.
  const kept = restore === undefined ? earlier?.clusterSettings : {};
  return {
    role,
    restore,
    name,
    ...machine,
    update: undefined,
    isSchedulable: flags.given('schedulable') ?? earlier?.isSchedulable,
    registration: readRegistration(flags) ?? earlier?.registration,
    installs: flags.get('install'),
    machineSettings: { ...earlier?.machineSettings, ...pick(settings, (each) => !clusterTopicOf(each)) },
    clusterSettings: { ...kept, ...pick(settings, (each) => clusterTopicOf(each) !== undefined) },
    join: await readJoin(role, flags, sources),
    credentials: file === undefined ? undefined : parseCredentials(await read(file, '--backup-credentials-file')),
  };
}

function readRestore(flags: SetupFlags): Restore | undefined {
  for (const [name, ...needed] of RESTORE_NEEDS)
    if (flags.has(name) && !needed.some((each) => flags.has(each)))
      throw new UsageError(`--${name} needs --${needed.join(' or --')}`);
  const [one, other] = (['restore', 'restore-snapshot', 'join'] as const).filter((name) => flags.has(name));
  if (other !== undefined) throw new UsageError(`--${one} and --${other} cannot be used together`);
  const switches = RESTORE_SWITCHES.filter((name) => flags.get(name));
  if (one === 'restore') {
    const url = flags.get('backup-url');
    const point = flags.get(one);
    const timeline = flags.get('restore-timeline');
    const keys = resolve(flags.get('backup-key-file'));
    return { source: { type: 'archive', url, point, timeline }, keys, switches };
  }
  if (one !== 'restore-snapshot') return undefined;
  if (flags.has('backup-url'))
    throw new UsageError('--backup-url: after --restore-snapshot, turn the backup on with keelson config set');
  const source = { type: 'snapshot', file: resolve(flags.get(one)) } as const;
  return { source, keys: resolve(flags.get('pki')), switches };
}

function readSettings(flags: SetupFlags, given: Given): Texts {
  const direct = [...given].filter(([name]) => name in SETUP_SETTING_FLAGS);
  const pairs = [...direct, ...flags.get('set').map(parseAssignment)];
  const texts = new Map(pairs);
  if (texts.size < pairs.length) throw new UsageError('--set names a setting twice; separate its items with commas');
  if (/^file:\/\/\./i.test(texts.get('backup-url') ?? '')) throw new UsageError('--backup-url needs an absolute path');
  Settings.of('master', texts);
  return Object.fromEntries(texts);
}

function parseAssignment(word: string): readonly [string, string] {
  const [, name, text = ''] = /^([\w-]+)=(.+)$/.exec(word) ?? [];
  if (name === undefined) throw new UsageError('--set must be NAME=VALUE');
  const table = tableOf('master');
  const row = rowOf(table, name);
  if (RESERVED.test(name)) throw new UsageError(`--set ${name}: keelson setup chooses this setting itself`);
  if (name in SETUP_MASTER_FLAGS) throw new UsageError(`--set ${name}: use the flag --${name}`);
  if (row === undefined)
    throw new UsageError(`--set: unknown setting "${name}"${suggestion(name, Object.keys(table))}`);
  const isPath = ['file', 'files', 'directory'].includes(row.type);
  if (isPath && !text.split(',').every(isAbsolute)) throw new UsageError(`--set ${name}: the path must be absolute`);
  if (row.secret && !isPath) throw new UsageError(`--set ${name}: a secret does not belong on a command line`);
  return [name, text];
}

async function readJoin(role: Role, flags: SetupFlags, { read }: RequestSources): Promise<Request['join']> {
  if (flags.has('join') !== flags.has('token-file')) throw new UsageError('--join and --token-file need each other');
  if (!flags.has('join')) return undefined;
  const [first = '', ...others] = flags.get('join');
  const urls = [first, ...others].map(requireJoinUrl);
  return { urls, token: await readToken(role, flags.get('token-file'), read) };
}

/** Reads the token of --token-file. Errors: UsageError. */
export async function readToken(role: Role, path: string, read: RequestSources['read']): Promise<SetupToken> {
  if (/^keelson(?:1|-worker)\.\w{64}/.test(path))
    throw new UsageError('--token-file takes a path, or - with the token on standard input');
  const token = parseSetupToken(await read(path, '--token-file'));
  if (token.role !== role) throw rejectToken(`is for a ${token.role}, not for a ${role}`);
  return token;
}

/** Reads a file, or standard input for `-`. Errors: UsageError. */
export async function readSecret(path: string, flag: string): Promise<string> {
  if (path !== '-') return readText(path, flag);
  if (process.stdin.isTTY) process.stderr.write(`Enter the contents of ${flag}, and then Ctrl-D:\n`);
  let text = '';
  for await (const part of process.stdin.setEncoding('utf8')) {
    text += part;
    if (text.length > SETUP_LIMITS.inputChars) throw new UsageError(`${flag}: the input is too long`);
  }
  return text;
}
