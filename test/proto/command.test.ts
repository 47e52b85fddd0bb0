import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_FORMAT, encodeLogCommand, openCommand } from '../../proto/command.ts';
import { COMMAND_RULES, type CommandBody } from '../../proto/command-rules.ts';

/** The commands of each released format. Members of that release know no others, so a row here never changes. */
const RELEASED: Record<number, string> = {
  1: 'alarm auth compaction deleteRange leaseGrant leaseRevoke leaseTimes memberAdd memberAttributes memberPromote memberRemove memberUpdate put txn',
  2: 'clusterFormat stateHashMark stateHashVote',
  3: 'takeover',
};
const MARK: CommandBody = { case: 'stateHashMark', stateHashMark: {} };

test('no command joins or leaves a released format', () => {
  for (const [released, names] of Object.entries(RELEASED)) {
    const rows = Object.entries(COMMAND_RULES).filter(([, { format }]) => format === Number(released));
    assert.deepEqual(rows.map(([name]) => name).sort(), names.split(' '), `format ${released}`);
  }
});

test('a command is sealed only in a cluster that has its format', () => {
  assert.throws(() => encodeLogCommand(1n, MARK), { code: 'UNIMPLEMENTED' });
  assert.throws(() => encodeLogCommand(1n, MARK, { clusterFormat: 1 }), /the cluster has format 1, this needs 2/);
  const sealed = encodeLogCommand(1n, MARK, { clusterFormat: 2 });
  assert.equal(openCommand(sealed).type, 'command');
});

test('the command that raises the format needs no earlier one', () => {
  const raise: CommandBody = { case: 'clusterFormat', clusterFormat: { format: COMMAND_FORMAT } };
  assert.equal(openCommand(encodeLogCommand(1n, raise, { clusterFormat: 1 })).type, 'command');
});
