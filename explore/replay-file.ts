import { existsSync } from 'node:fs';
import { readText } from '../config/files.ts';
import { rowOf } from '../config/setting.ts';
import { UsageError } from '../config/usage-error.ts';
import { type Disturbance, parseDisturbance } from './disturbance.ts';
import { CHAOS_TEST_FLAGS, COMMAND_SEPARATOR } from './flags.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { TestDefinition } from './settings.ts';
import { isList, isObject, type Json } from './state/entry.ts';
import type { Failure } from './verdict.ts';

const FORMAT = 'keelson-chaos-replay/1';

export interface Replay {
  readonly test: TestDefinition;
  readonly faults: readonly Disturbance[];
}

/** Returns the contents of a failure's replay file. `found` is for its readers. */
export function replayText({ directory, program, flags }: TestDefinition, { faults, findings }: Failure): string {
  const isRepeated = (name: string): boolean => rowOf(CHAOS_TEST_FLAGS, name)?.type === 'list';
  const given = [...flags].map(([name, value]) => [name, isRepeated(name) ? value.split(COMMAND_SEPARATOR) : value]);
  const found = findings.slice(0, RUNNER_LIMITS.shownFindings).map(({ kind, text }) => `${kind}: ${text}`);
  return `${JSON.stringify({ format: FORMAT, found, directory, program, flags: Object.fromEntries(given), faults }, undefined, 2)}\n`;
}

/** Reads a replay file. If its directory does not exist, the current one is used. Errors: UsageError. */
export function readReplay(path: string): Replay {
  const text = readText(path, 'replay');
  try {
    if (text.trim() === '') throw new TypeError('the file is empty');
    return replayOf(JSON.parse(text) as Json);
  } catch (error) {
    if (error instanceof SyntaxError) throw new UsageError(`${path} is not JSON: ${error.message}`);
    if (error instanceof TypeError) throw new UsageError(`${path}: ${error.message}`);
    throw error;
  }
}

function replayOf(file: Json): Replay {
  if (!isObject(file) || file['format'] !== FORMAT)
    throw new TypeError(`not a replay file of this version: "format" must be "${FORMAT}"`);
  const { directory, program = [], flags, faults } = file;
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
  const isUsable = typeof directory === 'string' && existsSync(directory);
  return {
    test: { directory: isUsable ? directory : process.cwd(), program: wordsOf(program, 'program'), flags: given },
    faults: faults.map((fault, i) => {
      try {
        return parseDisturbance(fault, steps);
      } catch (error) {
        throw error instanceof TypeError ? new TypeError(`fault ${i + 1}: ${error.message}`) : error;
      }
    }),
  };
}

function wordsOf(value: Json, name: string): readonly string[] {
  return (isList(value) ? value : [value]).map((word) => {
    if (typeof word === 'number' || (typeof word === 'string' && !word.includes(COMMAND_SEPARATOR)))
      return String(word);
    throw new TypeError(`"${name}" must be a string or a list of strings`);
  });
}
