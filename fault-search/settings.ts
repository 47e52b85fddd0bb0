import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { LOCAL_PORT } from '../apiserver/api/simulation.ts';
import type { Given } from '../config/flag.ts';
import { FORK_SOURCE_FLAGS } from '../config/fork-flags.ts';
import { rowOf } from '../config/setting.ts';
import { tableOf } from '../config/settings.ts';
import { invalidValue, UsageError } from '../config/usage-error.ts';
import { collectFlag } from '../config/value-types.ts';
import { type Flags, parseFlags } from '../config/values.ts';
import type { InitialState } from '../embed/initial-state.ts';
import type { ForkImage } from '../history/fork/image.ts';
import { isExecutable, pathsOnPath } from '../io/node/executable.ts';
import { CHAOS_TEST_FLAGS, COMMAND_SEPARATOR } from './flags.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { findIsolation, type Isolation } from './pod/isolation.ts';
import { renderManifests } from './pod/manifests.ts';
import { type Release, releaseOf } from './pod/release.ts';
import { positiveMs, progress } from './session.ts';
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

/** What is done once for all runs. */
export interface PreparedState extends Pick<InitialState, 'rows'> {
  /** The objects of `--manifests` that are not among the rows. */
  readonly manifests: readonly object[];
}

/** A checked test. */
export interface Settings {
  readonly directory: string;
  readonly program: readonly string[];
  readonly replicas: number;
  readonly manifests: readonly string[];
  /** Without it, each run reads the manifests and installs the CRDs. */
  readonly prepared?: PreparedState | undefined;
  readonly setup: readonly string[];
  readonly workload: readonly string[];
  readonly check: readonly string[];
  readonly ignore: readonly IgnoreRule[];
  /** Whether warnings fail the test. */
  readonly isStrict: boolean;
  readonly nodes: number;
  /** Present if the clusters are forks. Reads the source on the first call. Errors: UsageError, ExitError. */
  readonly fork?: (() => Promise<ForkImage>) | undefined;
  readonly apiServerFlags: Readonly<Record<string, string>>;
  readonly settleMs: number;
  readonly recoveryMs: number;
  /** With 0, a program that exits is not restarted either. */
  readonly patienceMs: number;
  readonly stepTimeoutMs: number;
  /** Variables of the program and all commands. */
  readonly env: Readonly<Record<string, string>>;
  /** The script for `pods/exec`, or empty. */
  readonly exec: string;
  /** Patterns for the images of Pods that never become ready. */
  readonly unready: readonly string[];
  /** Present if the program runs as the container of a Deployment. */
  readonly deploy?: {
    readonly isolation: Isolation;
    /** Reads the manifests on the first call. Errors: UsageError. */
    readonly release: () => Promise<Release>;
  };
  /** Prints a remark about the test, once for all of its runs. */
  readonly note: (text: string) => void;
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
  const note = createNotes();
  const source = [...each('fork').map((path) => `file=${path}`), ...each('fork-flag')];
  if (source.length > 0 && flags.has('nodes')) throw new UsageError('a fork has the Nodes of its source: omit --nodes');
  const settings: Settings = {
    directory,
    program,
    replicas: program.length === 0 ? 0 : reader.get('replicas'),
    manifests: each('manifests').map((path) => resolve(directory, path)),
    setup: each('setup'),
    workload: each('workload'),
    check: each('check'),
    ignore: each('ignore').map((text) => ({ ...ignoreRule(text), text })),
    isStrict: reader.get('strict'),
    nodes: reader.get('nodes'),
    fork: source.length === 0 ? undefined : forkReader(parseForkFlags(source, directory), note),
    apiServerFlags: {
      ...parseApiServerFlags(each('apiserver-flag')),
      ...(reader.has('emulated-version') && { 'emulated-version': reader.get('emulated-version') }),
    },
    settleMs: positiveMs(reader.get('settle-time'), 'settle-time'),
    recoveryMs: positiveMs(reader.get('recovery-time'), 'recovery-time'),
    patienceMs:
      reader.get('patience') ??
      Math.max(RUNNER_LIMITS.patienceMs, RUNNER_LIMITS.patienceFactor * reader.get('recovery-time')),
    stepTimeoutMs: positiveMs(reader.get('step-timeout'), 'step-timeout'),
    env: Object.fromEntries(each('env').map(parseVariable)),
    exec: reader.get('exec'),
    unready: each('unready'),
    note,
  };
  if (settings.workload.length === 0)
    throw new UsageError("--workload is required, such as --workload 'kubectl apply -f sample.yaml'");
  if (settings.stepTimeoutMs <= Math.max(settings.recoveryMs, settings.settleMs))
    throw new UsageError('--step-timeout must be longer than --recovery-time and --settle-time');
  if (settings.unready.length > 0 && 'simulation-file' in settings.apiServerFlags)
    throw new UsageError(
      '--unready and a simulation-file exclude each other: add a rule with "ready: false" to the file',
    );
  const absent = settings.manifests.find((path) => !existsSync(path));
  if (absent !== undefined) throw new UsageError(`--manifests: ${absent} does not exist`);
  // A setup command may build the program.
  if (program[0] !== undefined && settings.setup.length === 0) checkExecutable(program[0], directory);
  const paths = each('deploy').map((path) => resolve(directory, path));
  if (paths.length > 0) return withDeploy(settings, paths, reader);
  for (const name of ['deployment', 'host-network'])
    if (flags.has(name)) throw new UsageError(`--${name} needs --deploy`);
  return settings;
}

function withDeploy(settings: Settings, paths: readonly string[], flags: Flags<typeof CHAOS_TEST_FLAGS>): Settings {
  const { replicas, nodes, ignore, note } = settings;
  const absent = paths.find((path) => !existsSync(path));
  if (absent !== undefined) throw new UsageError(`--deploy: ${absent} does not exist`);
  if (replicas === 0 || nodes === 0) throw new UsageError('--deploy needs a program, and a node for its Pod');
  let read: Promise<Release> | undefined;
  const release = (): Promise<Release> => {
    read ??= renderManifests(paths).then((objects) =>
      releaseOf(objects, { choice: flags.get('deployment'), replicas, note }),
    );
    return read;
  };
  return {
    ...settings,
    ignore: [...ignore, ignoreRule(`Service:metadata.annotations.${LOCAL_PORT}`)],
    deploy: { isolation: findIsolation(flags.get('host-network') ? 'files' : 'full', note), release },
  };
}

function parseForkFlags(texts: readonly string[], directory: string): Given {
  const given = new Map<string, string>();
  for (const text of texts) {
    const [name, value] = splitFlag(text);
    const row = rowOf(FORK_SOURCE_FLAGS, name);
    if (row === undefined)
      throw invalidValue('fork-flag', text, `must be one of ${Object.keys(FORK_SOURCE_FLAGS).join(', ')}`);
    given.set(name, row.type === 'file' ? resolve(directory, value) : value);
  }
  return given;
}

/** All runs must start from the same objects, so the source is read once. */
function forkReader(given: Given, note: Settings['note']): Settings['fork'] {
  let reading: Promise<ForkImage> | undefined;
  return async () => {
    reading ??= import('../server/backup/fork.ts').then(({ readFork }) => readFork(given));
    const image = await reading;
    for (const text of image.notes) note(text);
    return image;
  };
}

function splitFlag(text: string): readonly [name: string, value: string] {
  const [, name = '', value = 'true'] = /^(?:--)?([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
  return [name, value];
}

function createNotes(): Settings['note'] {
  const printed = new Set<string>();
  return (text) => {
    if (!printed.has(text)) progress(`note: ${text}`);
    printed.add(text);
  };
}

function parseVariable(text: string): readonly [string, string] {
  const [, name, value = ''] = /^([^=\s]+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new UsageError('--env must be NAME=VALUE');
  if (/^(?:KUBECONFIG|ETCD(?:CTL)?_ENDPOINTS)$/.test(name))
    throw new UsageError(`--env cannot set ${name}, which leads to each run's own cluster`);
  return [name, value];
}

function ignoreRule(text: string): IgnoreRule {
  const rule = parseIgnoreRule(text);
  if (rule !== undefined) return rule;
  throw new UsageError(
    `invalid value "${text}" for --ignore: must be KIND[/NAME][:FIELD], such as Database:status.lastSync`,
  );
}

/** Parses the values of --apiserver-flag. Errors: UsageError. */
export function parseApiServerFlags(texts: readonly string[]): Settings['apiServerFlags'] {
  const given = new Map<string, string>();
  for (const text of texts) {
    const [name, value] = splitFlag(text);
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
  const files = pathsOnPath(command, directory).filter((path) => existsSync(path));
  if (files.some(isExecutable)) return;
  throw new UsageError(
    `the program ${command} ${files.length === 0 ? 'was not found' : 'is not executable'}${adviceFor(command)}`,
  );
}

function adviceFor(command: string): string {
  if (/\s/.test(command)) return '; pass the program and its arguments as separate words';
  return /\.ya?ml$/.test(command) ? '; name a test file with --file' : '';
}
