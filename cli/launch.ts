import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { SUITE_ERRORS } from '../fault-injection/suite-variables.ts';
import { clearHeapFlag, setCollector } from '../io/node/collector.ts';
import { openBundle, type Program, type ProgramName } from '../server/process/bundle.ts';
import { ALLOW_FAULTS, EXIT_WITH_TEST, flagsOfLink } from './flags-file.ts';

/**
 * Runs the command line, from the bundle if there is one, and returns the exit code. Invoked as `etcd`, the program
 * runs a member; as `kube-apiserver`, an API server; as `etcdctl` or `curl`, a health check.
 */
export async function launch(given: readonly string[], script = 'keelson'): Promise<number> {
  if (process.pid === 1) exitAtUnhandledSignals();
  const calledAs = basename(script);
  const ofFolder = flagsOfLink(script);
  const args = calledAs === 'kube-apiserver' ? apiServerArguments(given, ofFolder) : given;
  if (ofFolder.includes(EXIT_WITH_TEST)) (await import('./envtest/orphan.ts')).exitWithTest(given);
  const errorFile = process.env[SUITE_ERRORS];
  if (errorFile && ofFolder.length > 0) (await import('./envtest/error-file.ts')).copyErrorsTo(errorFile, calledAs);
  const name = PROGRAM_OF_LINK.get(calledAs) ?? programFor(args[0]);
  // Node's modules come compiled for V8's default flags. Under other flags, they are compiled again when they are loaded.
  clearHeapFlag();
  // A restore, like a member, passes many buffers through a small heap.
  if (name === 'member-program' || args[0] === 'backup' || args[0] === 'snapshot') {
    loadBuiltIns();
    setCollector();
  }
  const program = openBundle(name, { args }) ?? (await MODULES[name]());
  const code = await program.main(args, calledAs);
  if (calledAs !== 'etcd' && !SERVERS.includes(args[0] ?? '')) await flushOutput();
  return code;
}

/** The kernel drops the signals that a container's first process does not handle, so a stopped command would continue. */
function exitAtUnhandledSignals(): void {
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
    });
}

const PROGRAM_OF_LINK: ReadonlyMap<string, ProgramName> = new Map([
  ['etcd', 'member-program'],
  ['etcdctl', 'health-program'],
  ['curl', 'health-program'],
]);

/** These must be able to stop although the reader of their log hangs. */
const SERVERS = ['member', 'apiserver', 'server', 'balance', 'up'];

/** Waits until a pipe has taken all output or is closed, because `process.exit` drops the rest. */
async function flushOutput(): Promise<void> {
  const { stdout } = process;
  if (stdout.writableLength > 0) await new Promise((resolve) => stdout.on('error', resolve).write('', resolve));
}

const MODULES: Readonly<Record<ProgramName, () => Promise<Program>>> = {
  'member-program': () => import('./member-program.ts'),
  'apiserver-program': () => import('./apiserver-program.ts'),
  'health-program': () => import('./health-program.ts'),
  program: () => import('./program.ts'),
};

/** Loads the slowest of the Node modules that a member or a restore needs. */
function loadBuiltIns(): void {
  const require = createRequire(import.meta.url);
  for (const name of ['crypto', 'https', 'zlib', 'dns/promises', 'child_process']) require(`node:${name}`);
}

function programFor(command: string | undefined): ProgramName {
  return command === 'member' || command === 'apiserver' ? `${command}-program` : 'program';
}

/**
 * Translates kube-apiserver's arguments. `--version` takes precedence over all other flags and prints a line that
 * scripts parse. Garbage collection and similar work belongs to kube-controller-manager upstream, and tests that run
 * without one rely on objects not being deleted.
 */
function apiServerArguments(given: readonly string[], ofFolder: readonly string[]): readonly string[] {
  const release = ofFolder.filter((flag) => flag.startsWith('--emulated-version='));
  if (given.some((argument) => /^--version(?:=true)?$/.test(argument))) return ['version', '--kubernetes', ...release];
  const all = [...ofFolder.filter((flag) => flag !== ALLOW_FAULTS && flag !== EXIT_WITH_TEST), ...given];
  const namesControllers = all.some((argument) => /^--controllers(?:=|$)/.test(argument));
  return ['apiserver', ...(namesControllers ? [] : ['--controllers=']), ...all];
}
