import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import type { Given } from '../config/flag.ts';
import { rowOf } from '../config/setting.ts';
import { tableOf } from '../config/settings.ts';
import { invalidValue, UsageError } from '../config/usage-error.ts';
import { collectFlag, formatValue } from '../config/value-types.ts';
import { parseFlags } from '../config/values.ts';
import { CHAOS_TEST_FLAGS, COMMAND_SEPARATOR } from './flags.ts';
import { type IgnoreRule, parseIgnoreRule } from './state/ignore.ts';

/** A test as the user wrote it, and as a replay file stores it. */
export interface TestDefinition {
  /** The directory in which the program and all commands run. */
  readonly directory: string;
  /** The program and its arguments; empty with `--no-program`. */
  readonly program: readonly string[];
  /** The given flags of `CHAOS_TEST_FLAGS`. */
  readonly flags: Given;
}

/** A checked test. */
export interface Settings {
  readonly directory: string;
  readonly program: readonly string[];
  readonly replicas: number;
  readonly manifests: readonly string[];
  readonly setup: readonly string[];
  readonly workload: readonly string[];
  readonly check: readonly string[];
  readonly ignore: readonly IgnoreRule[];
  readonly nodes: number;
  readonly apiServerFlags: Readonly<Record<string, string>>;
  readonly settleMs: number;
  readonly recoveryMs: number;
  readonly stepTimeoutMs: number;
}

/** Checks a test. Errors: UsageError. */
export function settingsOf({ directory, program, flags }: TestDefinition): Settings {
  if (process.platform === 'win32') throw new UsageError('chaos tests need process groups: on Windows, use WSL');
  const reader = parseFlags(CHAOS_TEST_FLAGS, flags);
  const each = (name: string): readonly string[] => {
    const values = flags.get(name)?.split(COMMAND_SEPARATOR) ?? [];
    if (values.some((value) => value.trim() === '')) throw new UsageError(`--${name} must not be empty`);
    return values;
  };
  const settings: Settings = {
    directory,
    program,
    replicas: program.length === 0 ? 0 : reader.get('replicas'),
    manifests: each('manifests').map((path) => resolve(directory, path)),
    setup: each('setup'),
    workload: each('workload'),
    check: each('check'),
    ignore: each('ignore').map(ignoreRule),
    nodes: reader.get('nodes'),
    apiServerFlags: parseApiServerFlags(each('apiserver-flag')),
    settleMs: positiveMs(reader.get('settle-time'), 'settle-time'),
    recoveryMs: positiveMs(reader.get('recovery-time'), 'recovery-time'),
    stepTimeoutMs: positiveMs(reader.get('step-timeout'), 'step-timeout'),
  };
  if (settings.workload.length === 0)
    throw new UsageError("--workload is required, such as --workload 'kubectl apply -f sample.yaml'");
  if (settings.stepTimeoutMs <= Math.max(settings.recoveryMs, settings.settleMs))
    throw new UsageError('--step-timeout must be longer than --recovery-time and --settle-time');
  const absent = settings.manifests.find((path) => !existsSync(path));
  if (absent !== undefined) throw new UsageError(`--manifests: ${absent} does not exist`);
  // A setup command may build the program.
  if (program[0] !== undefined && settings.setup.length === 0) checkExecutable(program[0], directory);
  return settings;
}

/** Timers cannot wait for longer. */
const MAX_MS = 2 ** 31 - 1;

/** Returns the duration if a timer can wait for it. Errors: UsageError. */
export function positiveMs(ms: number, name: string): number {
  if (ms < 1 || ms > MAX_MS)
    throw invalidValue(name, formatValue(ms, { type: 'duration' }), 'must be from 1ms to 596h');
  return ms;
}

function ignoreRule(text: string): IgnoreRule {
  const rule = parseIgnoreRule(text);
  if (rule !== undefined) return rule;
  throw new UsageError(
    `invalid value "${text}" for --ignore: must be KIND[/NAME][:FIELD], such as Database:status.lastSync`,
  );
}

function parseApiServerFlags(texts: readonly string[]): Settings['apiServerFlags'] {
  const given = new Map<string, string>();
  for (const text of texts) {
    const [, name = '', value = 'true'] = /^(?:--)?([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
    const row = rowOf(tableOf('embedded'), name);
    if (row === undefined)
      throw new UsageError(`invalid value "${text}" for --apiserver-flag: keelson apiserver has no flag --${name}`);
    // States are compared by their keys under the default prefix.
    if (name === 'etcd-prefix') throw invalidValue('apiserver-flag', text, 'the prefix cannot be changed');
    collectFlag(given, { ...row, name }, value);
  }
  return Object.fromEntries(given);
}

function checkExecutable(command: string, directory: string): void {
  const folders = command.includes('/') ? [''] : (process.env['PATH'] ?? '').split(delimiter);
  const files = folders.map((folder) => resolve(directory, folder, command)).filter((path) => existsSync(path));
  if (files.some(isExecutable)) return;
  const advice = /\s/.test(command) ? '; pass the program and its arguments as separate words' : '';
  throw new UsageError(`the program ${command} ${files.length === 0 ? 'was not found' : 'is not executable'}${advice}`);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
