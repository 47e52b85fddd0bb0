import { dirname, resolve } from 'node:path';
import { parseYamlDocuments } from '../apiserver/scheme/yaml-text.ts';
import { messageOf } from '../base/error-message.ts';
import { readText } from '../config/files.ts';
import { type Given, givenOf } from '../config/flag.ts';
import { rowOf } from '../config/setting.ts';
import { suggestion } from '../config/suggest.ts';
import { UsageError } from '../config/usage-error.ts';
import { collectFlag } from '../config/value-types.ts';
import { parseFlags } from '../config/values.ts';
import { CHAOS_SEARCH_FLAGS, CHAOS_SESSION_FLAGS, CHAOS_TEST_FLAGS, COMMAND_SEPARATOR } from './flags.ts';
import type { TestDefinition } from './settings.ts';
import { isList, isObject, type Json } from './state/entry.ts';

const RUN_FLAGS = { ...CHAOS_SEARCH_FLAGS, ...CHAOS_SESSION_FLAGS };
const ALL_FLAGS = { ...CHAOS_TEST_FLAGS, ...RUN_FLAGS };

/**
 * Reads a test file, whose keys are `program` and the flags of `keelson chaos run`. A flag in `given` replaces the
 * file's value, but a repeatable one other than `--workload` adds to it. Errors: UsageError.
 */
export function readTestFile(path: string, given: Given): { readonly test: TestDefinition; readonly flags: Given } {
  const text = readText(path, '--file');
  try {
    const [file, ...others] = [...parseYamlDocuments(text)].filter((document) => document !== null) as Json[];
    if (!isObject(file) || others.length > 0)
      throw new UsageError('must be one mapping, such as keelson chaos init writes');
    const { program = null, ...settings } = file;
    const directory = dirname(resolve(path));
    const flags = flagsOf(settings);
    const reports = flags.get('report-dir');
    if (reports !== undefined) flags.set('report-dir', resolve(directory, reports));
    for (const [name, value] of given) {
      const adds = rowOf(ALL_FLAGS, name)?.separator === COMMAND_SEPARATOR && name !== 'workload' && flags.has(name);
      flags.set(name, adds ? [flags.get(name), value].join(COMMAND_SEPARATOR) : value);
    }
    const test = { directory, program: textsOf(program, 'program'), flags: givenOf(CHAOS_TEST_FLAGS, flags) };
    return { test, flags: givenOf(RUN_FLAGS, flags) };
  } catch (error) {
    throw new UsageError(`${path}: ${messageOf(error)}`);
  }
}

function flagsOf(settings: Readonly<Record<string, Json | undefined>>): Map<string, string> {
  const flags = new Map<string, string>();
  for (const [name, value = null] of Object.entries(settings)) {
    const row = rowOf(ALL_FLAGS, name);
    if (row === undefined)
      throw new UsageError(`unknown key "${name}"${suggestion(name, ['program', ...Object.keys(ALL_FLAGS)])}`);
    if (isList(value) && row.type !== 'list') throw new UsageError(`"${name}" takes one value, not a list`);
    for (const text of textsOf(value, name)) collectFlag(flags, { ...row, name }, text);
  }
  parseFlags(ALL_FLAGS, flags);
  return flags;
}

function textsOf(value: Json, name: string): readonly string[] {
  if (value === null) return [];
  return (isList(value) ? value : [value]).flatMap((item) => {
    // A finding that is pasted without quotes is a mapping, and variables are often written as one.
    if (isObject(item) && (name === 'accept' || name === 'env'))
      return Object.entries(item).map(
        ([key, text = null]) => `${key}${name === 'env' ? '=' : ': '}${textsOf(text, key)}`,
      );
    if (typeof item !== 'object' && !String(item).includes(COMMAND_SEPARATOR)) return String(item);
    throw new UsageError(`"${name}" must be a string or a list of strings; quote a text that contains ": "`);
  });
}
