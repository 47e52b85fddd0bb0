import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { pathOf } from '../../cli/commands/leaf.ts';
import { addCommands } from '../../cli/program.ts';
import { placeOf } from '../../cli/sudo/commands.ts';
import { inputsOf } from '../../cli/sudo/paths.ts';

/** The arguments and flags that are not lent, with the reason. Every argument counts, because none has a type. */
const EXEMPT: Readonly<Record<string, string>> = {
  '--adopt': 'the command stays root',
  '--cert-dir': 'the owner writes there',
  '--data-dir': 'the owner writes there',
  '--temp-dir': 'the owner writes there',
  '--wal-dir': 'the owner writes there',
  'adopt directory': 'the command stays root',
  'cluster remove name': 'not a path',
  'config get NAME': 'not a path',
  'config unset NAME': 'not a path',
  'history object': 'not a path',
  'revert object': 'not a path',
  'snapshot inspect object': 'not a path',
  'token delete id': 'not a path',
  'undelete object': 'not a path',
};

/** Values that contain the path `/input`, if that is not the whole value. */
const SAMPLES: Readonly<Record<string, string>> = {
  '--auth-token': 'jwt,priv-key=/input,sign-method=RS256',
  '--service-account-key-file': '/input,/other',
  '--tls-sni-cert-key': '/other,/input:example.com',
  'config set NAME=VALUE': 'audit-policy-file=/input',
};

const leavesOf = (command: Command): readonly Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);

function createCommands(): readonly Command[] {
  const program = new Command('keelson');
  addCommands(program, () => undefined);
  return leavesOf(program).filter((command) => placeOf(pathOf(command)) !== 'caller');
}

const isLent = (command: Command): boolean => [...inputsOf(command)].some(([, path]) => path === '/input');

test('every path that a command reads as the owner is lent or exempt', () => {
  const notLent = new Set<string>();
  for (const command of createCommands()) {
    for (const option of command.options) {
      if (!/<.*\b(?:FILE|DIR|DIRECTORY|PATH|CERT)S?\b|=FILE/.test(`${option.flags}\n${option.description}`)) continue;
      const name = `--${option.name()}`;
      command.setOptionValue(option.attributeName(), SAMPLES[name] ?? '/input');
      if (!isLent(command)) notLent.add(name);
      command.setOptionValue(option.attributeName(), undefined);
    }
    for (const [index, argument] of command.registeredArguments.entries()) {
      const name = `${pathOf(command)} ${argument.name()}`;
      command.args = [...Array<string>(index).fill('other'), SAMPLES[name] ?? '/input'];
      if (!isLent(command)) notLent.add(name);
    }
  }
  assert.deepEqual([...notLent].sort(), Object.keys(EXEMPT).sort());
});

test('every occurrence of a repeated flag is lent', () => {
  const server = createCommands().find((command) => command.name() === 'server');
  assert.ok(server);
  server.parseOptions(['--service-account-key-file=/input', '--service-account-key-file=/other']);
  assert.ok(isLent(server));
});
