// Starts the current member on each directory of a fixture, and checks it. Argument: the unpacked fixture's folder.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { KEELSON } from '../../kit/cluster.ts';
import { call, MEMBERS, readState, startMember, stopMember } from './members.ts';

process.chdir(process.argv[2] ?? '');
const expected = JSON.parse(readFileSync('expected.json', 'utf8'));
for (const [name, flags] of Object.entries(MEMBERS)) {
  const member = await startMember(KEELSON, name, flags);
  assert.deepEqual(await readState(), expected[name]);
  const { header } = await call('kv/put', { key: btoa('new') });
  assert.equal(Number(header.revision), Number(expected[name].revision) + 1);
  await stopMember(member);
}
