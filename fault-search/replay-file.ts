import { existsSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve } from 'node:path';
import { rowOf } from '../config/setting.ts';
import { type Fault, parseFault } from './fault.ts';
import { CHAOS_TEST_FLAGS, COMMAND_SEPARATOR } from './flags.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { formatReplay, parseFaults, readReplayFile } from './replay-format.ts';
import type { TestDefinition } from './settings.ts';
import { isList, isObject, type Json, type JsonObject } from './state/entry.ts';
import type { Failure } from './verdict.ts';

export interface Replay {
  readonly test: TestDefinition;
  readonly faults: readonly Fault[];
}

/** Returns the contents of a failure's replay file at `path`. `found` is for its readers. */
export function replayText(test: TestDefinition, { faults, findings }: Failure, path: string): string {
  const portable = (word: string): string =>
    word.startsWith(`${test.directory}/`) ? `.${word.slice(test.directory.length)}` : word;
  const isRepeated = (name: string): boolean => rowOf(CHAOS_TEST_FLAGS, name)?.type === 'list';
  const given = [...test.flags].map(([name, value]) => [
    name,
    isRepeated(name) ? value.split(COMMAND_SEPARATOR).map(portable) : portable(value),
  ]);
  const found = findings.slice(0, RUNNER_LIMITS.shownFindings).map(({ kind, text }) => `${kind}: ${text}`);
  const [directory, program] = [relative(dirname(path), test.directory) || '.', test.program.map(portable)];
  return formatReplay('run', { found, directory, program, flags: Object.fromEntries(given), faults });
}

/** Reads a replay file. A `program` that is not empty replaces the file's. Errors: UsageError. */
export function readReplay(path: string, program: readonly string[] = []): Replay {
  const { test, faults } = readReplayFile(path, 'run', replayOf);
  const directory = directoryOf(test, path);
  const isLocal = (word: string): boolean => directory !== process.cwd() && /[./]/.test(word) && existsSync(word);
  const given = program.map((word) => (isLocal(word) ? resolve(word) : word));
  return { test: { ...test, directory, program: given.length > 0 ? given : test.program }, faults };
}

/** Returns the current directory, which may be another checkout, unless the recorded one has more of the test's files. */
function directoryOf({ directory, program, flags }: TestDefinition, path: string): string {
  const recorded = resolve(dirname(path), directory);
  if (directory === '' || !existsSync(recorded)) return process.cwd();
  const words = [...program, ...flags.values()].flatMap((text) => text.match(/[^\s\0'"=;<>]+/g) ?? []);
  const filesIn = (folder: string): number =>
    words.filter((word) => /\w/.test(word) && !isAbsolute(word) && existsSync(resolve(folder, word))).length;
  // A relative directory is wrong in a file that was moved, so it needs evidence.
  return filesIn('.') >= Math.max(filesIn(recorded), Number(isAbsolute(directory))) ? process.cwd() : recorded;
}

function replayOf({ directory, program = [], flags, faults }: JsonObject): Replay {
  if (!isObject(flags)) throw new TypeError('"flags" must be an object');
  if (!isList(faults) || faults.length > RUNNER_LIMITS.maxFaults)
    throw new TypeError(`"faults" must be a list of at most ${RUNNER_LIMITS.maxFaults} faults`);
  const given = new Map<string, string>();
  for (const [name, value = null] of Object.entries(flags)) {
    if (rowOf(CHAOS_TEST_FLAGS, name) === undefined) throw new TypeError(`"flags" has an unknown flag "${name}"`);
    const values = wordsOf(value, name);
    if (values.length > 0) given.set(name, values.join(COMMAND_SEPARATOR));
  }
  const steps = wordsOf(flags['workload'] ?? [], 'workload').length;
  return {
    test: {
      directory: typeof directory === 'string' ? directory : '',
      program: wordsOf(program, 'program'),
      flags: given,
    },
    faults: parseFaults(faults, 'run', (fault) => parseFault(fault, steps)),
  };
}

function wordsOf(value: Json, name: string): readonly string[] {
  return (isList(value) ? value : [value]).map((word) => {
    if (typeof word === 'number' || (typeof word === 'string' && !word.includes(COMMAND_SEPARATOR)))
      return String(word);
    throw new TypeError(`"${name}" must be a string or a list of strings`);
  });
}
