import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { shell } from '../base/shell-word.ts';
import { createFailure } from '../config/usage-error.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Step, Texts } from './model.ts';
import { DATA_DIRECTORY } from './places.ts';
import { readProxy } from './proxy.ts';

/** The path of systemd's services, so that setup finds the programs that they will. */
export const SYSTEM_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

/** What apt and dpkg print while automatic updates run, as they often do on a new machine. dnf waits by itself. */
const LOCKED = /Could not get lock|locked by another process/;

/** Returns the path of a file in the first of the folders that has it. */
export const locate = (folders: readonly string[], name: string): string | undefined =>
  folders.map((folder) => join(folder, name)).find(existsSync);

interface Outcome {
  readonly result: 'ok' | 'failed' | 'timed-out';
  readonly stdout: string;
  /** Both streams, in the order of their arrival. */
  readonly printed: string;
}

/** Returns a program's standard output, whatever its exit code; '' if it is not installed. Errors: ExitError. */
export async function query(...argv: readonly string[]): Promise<string> {
  const { result, stdout } = await attempt(argv, SETUP_LIMITS.queryMs);
  if (result !== 'timed-out') return stdout;
  throw createFailure(
    `${argv.join(' ')} took more than ${SETUP_LIMITS.queryMs / 1000} s; the machine may be overloaded`,
  );
}

/** Reports whether a program exits with 0. */
export const succeeds = async (...argv: readonly string[]): Promise<boolean> =>
  (await attempt(argv, SETUP_LIMITS.queryMs)).result === 'ok';

/** Returns a program's standard output. Errors: ExitError with the end of its output, and of the unit's `journal`. */
export async function execute(argv: readonly string[], journal?: string): Promise<string> {
  const since = `--since=@${Math.floor(Date.now() / 1000)}`;
  const { result, stdout, printed } = await attemptWhenUnlocked(argv);
  if (result === 'ok') return stdout;
  const logged = journal === undefined ? '' : await query('journalctl', `--unit=${journal}`, since, '--output=cat');
  const quoted = [printed, logged].flatMap((text) => text.split('\n').filter(Boolean).slice(-SETUP_LIMITS.quotedLines));
  process.stderr.write(quoted.map((line) => `  ${withoutTokens(line).slice(0, 500)}\n`).join(''));
  throw createFailure(`${shell`${argv}`} failed`);
}

/** Returns the command line of another command of this program, which acts as the master's user. */
export const keelson = (...args: readonly string[]): readonly string[] => [
  ...process.argv.slice(0, 2),
  ...args,
  `--data-dir=${DATA_DIRECTORY}`,
];

/** Runs such a command with further variables, and lets it print to the terminal. Errors: ExitError. */
export async function runVisibly(
  { args, isQuiet }: Extract<Step, { type: 'keelson' }>,
  variables: Texts = {},
): Promise<void> {
  const [command = '', ...rest] = keelson(...args);
  const env = { KEELSON_LOG_LEVEL: 'warn', ...process.env, ...variables };
  const timeout = SETUP_LIMITS.restoreMs;
  const child = spawn(command, rest, {
    env,
    timeout,
    cwd: '/',
    stdio: ['inherit', isQuiet ? 'ignore' : 'inherit', 'inherit'],
  });
  const [code] = await once(child, 'exit');
  // A server exits with 0 when it is stopped.
  if (child.killed)
    throw createFailure(`${shell`keelson ${args.slice(0, 1)}`} was stopped after ${timeout / 3_600_000} hours`);
  if (code !== 0) throw createFailure(`${shell`keelson ${args.slice(0, 1)}`} failed`);
}

const withoutTokens = (line: string): string => line.replace(/\b(\w{6}\.)[a-z0-9]{16}\b|(keelson\d\.)\S+/g, '$1$2…');

async function attemptWhenUnlocked(argv: readonly string[]): Promise<Outcome> {
  const untilMs = performance.now() + SETUP_LIMITS.packageLockMs;
  for (let isFirst = true; ; isFirst = false) {
    const outcome = await attempt(argv, SETUP_LIMITS.commandMs);
    if (outcome.result === 'ok' || !LOCKED.test(outcome.printed) || performance.now() > untilMs) return outcome;
    if (isFirst) process.stderr.write('  waiting for another program that uses apt\n');
    await delay(2 * SETUP_LIMITS.pollMs);
  }
}

function environmentOf(command: string): NodeJS.ProcessEnv {
  const proxy = ['curl', 'apt-get', 'dnf'].includes(command) ? Object.entries(readProxy()) : [];
  return {
    ...Object.fromEntries(proxy.map(([name, value]) => [name.toLowerCase(), value])),
    ...process.env,
    PATH: SYSTEM_PATH.join(':'),
    LC_ALL: 'C',
    DEBIAN_FRONTEND: 'noninteractive',
    // Ubuntu's apt would otherwise restart a master out of turn.
    NEEDRESTART_SUSPEND: '1',
  };
}

function attempt([command = '', ...args]: readonly string[], timeoutMs: number): Promise<Outcome> {
  const env = environmentOf(command);
  const signal = AbortSignal.timeout(timeoutMs);
  const child = spawn(command, args, { env, signal, cwd: '/', stdio: ['ignore', 'pipe', 'pipe'] });
  let stdout = '';
  let printed = '';
  const append = (kept: string, text: string): string => (kept + text).slice(-SETUP_LIMITS.outputChars);
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    [stdout, printed] = [append(stdout, text), append(printed, text)];
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    printed = append(printed, text);
  });
  return new Promise((resolve) => {
    child.on('error', ({ message }) => {
      const reason = signal.aborted ? `stopped after ${timeoutMs / 1000} s` : message;
      resolve({ result: signal.aborted ? 'timed-out' : 'failed', stdout, printed: `${printed}\n${reason}` });
    });
    child.on('close', (code) => resolve({ result: code === 0 ? 'ok' : 'failed', stdout, printed }));
  });
}
