import { count, formatReplay, objectOf, oneOf, parseFaults, readReplayFile } from '../replay-format.ts';
import { isList, type Json, type JsonObject } from '../state/entry.ts';
import { type Fault, SUITE_KINDS } from './fault.ts';
import type { Case } from './finding.ts';
import type { Test } from './suite.ts';

/** Returns the contents of a replay file. */
export const replayText = ({ suite, test, faults, scope }: Case): string =>
  formatReplay('test', { suite, test, faults, scope });

/** Reads a replay file. Errors: UsageError. */
export const readReplay = (path: string): Case =>
  readReplayFile(path, 'test', (file) => ({
    suite: text(file, 'suite'),
    test: testOf(file['test']),
    faults: parseFaults(list(file, 'faults'), 'test', faultOf),
    scope: list(file, 'scope').map(testOf),
  }));

function testOf(value: Json | undefined): Test {
  const fields = objectOf(value, 'a test');
  const test = { name: text(fields, 'name'), goTest: text(fields, 'goTest'), group: text(fields, 'group') };
  return fields['spec'] === undefined ? test : { ...test, spec: text(fields, 'spec') };
}

function faultOf(fields: JsonObject): Fault {
  const kind = oneOf(fields, 'kind', SUITE_KINDS);
  const { site, caller } = fields;
  return {
    kind,
    test: text(fields, 'test'),
    sender: oneOf(fields, 'sender', kind === 'expire-watch' ? ['controller', 'test'] : ['controller']),
    verb: text(fields, 'verb'),
    resource: text(fields, 'resource'),
    nth: count(fields, 'nth'),
    site: typeof site === 'string' ? site : '',
    ...(typeof caller === 'string' && caller !== '' && { caller }),
  };
}

function text(fields: JsonObject, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string' || value.includes('\0')) throw new TypeError(`"${name}" must be a string`);
  return value;
}

function list(fields: JsonObject, name: string): readonly Json[] {
  const value = fields[name];
  if (!isList(value) || value.length === 0) throw new TypeError(`"${name}" must be a list that is not empty`);
  return value;
}
