import { at, isArray, type Json, textAt } from '../apiserver/scheme/json.ts';
import { readText } from '../config/files.ts';
import { UsageError } from '../config/usage-error.ts';
import { FAULT_KINDS, type Fault, kindNamed } from './fault.ts';
import type { Case } from './finding.ts';
import type { Test } from './suite.ts';

const FORMAT = 'keelson-chaos-test/1';

/** Returns the contents of a replay file. */
export const replayText = ({ suite, test, faults, scope }: Case): string =>
  `${JSON.stringify({ format: FORMAT, suite, test, faults, scope }, undefined, 2)}\n`;

/** Reads a replay file. Errors: UsageError. */
export function readReplay(path: string): Case {
  const text = readText(path, '--replay');
  try {
    const file = JSON.parse(text) as Json;
    if (textAt(file, 'format') !== FORMAT) throw new TypeError(`"format" must be "${FORMAT}"`);
    return {
      suite: word(file, 'suite'),
      test: testOf(at(file, 'test') ?? null),
      faults: list(file, 'faults').map(faultOf),
      scope: list(file, 'scope').map(testOf),
    };
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    throw new UsageError(`${path} is not a replay file of keelson chaos test: ${error.message}`);
  }
}

function testOf(json: Json): Test {
  const test = { name: word(json, 'name'), goTest: word(json, 'goTest'), group: word(json, 'group') };
  return at(json, 'spec') === undefined ? test : { ...test, spec: word(json, 'spec') };
}

function faultOf(json: Json): Fault {
  const kind = kindNamed(at(json, 'kind')) ?? oneOf(json, 'kind', FAULT_KINDS);
  const nth = at(json, 'nth');
  if (typeof nth !== 'number' || !Number.isInteger(nth) || nth < 1)
    throw new TypeError('"nth" must be a positive integer');
  return {
    kind,
    test: word(json, 'test'),
    sender: oneOf(json, 'sender', kind === 'broken-watch' ? ['controller', 'test'] : ['controller']),
    verb: word(json, 'verb'),
    resource: word(json, 'resource'),
    nth,
    site: textAt(json, 'site'),
    ...(textAt(json, 'caller') !== '' && { caller: textAt(json, 'caller') }),
  };
}

function word(json: Json, name: string): string {
  const value = at(json, name);
  if (typeof value !== 'string' || value.includes('\0')) throw new TypeError(`"${name}" must be a string`);
  return value;
}

function oneOf<const T extends string>(json: Json, name: string, choices: readonly T[]): T {
  const value = choices.find((choice) => choice === at(json, name));
  if (value === undefined) throw new TypeError(`"${name}" must be one of: ${choices.join(', ')}`);
  return value;
}

function list(json: Json, name: string): readonly Json[] {
  const value = at(json, name);
  if (!isArray(value) || value.length === 0) throw new TypeError(`"${name}" must be a list that is not empty`);
  return value;
}
