import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { HeadStart } from '../../server/process/head-start.ts';

function startAhead(t: TestContext): { readonly ahead: HeadStart; readonly first: ChildProcess } {
  const children: ChildProcess[] = [];
  const ahead = new HeadStart(() => {
    const child = spawn(process.execPath, ['-e', 'process.stdin.resume()']);
    t.after(() => void child.kill('SIGKILL'));
    children.push(child);
    return child;
  });
  assert.ok(children[0]);
  return { ahead, first: children[0] };
}

test('the waiting process is taken once, and then belongs to the caller', (t) => {
  const { ahead, first } = startAhead(t);
  assert.equal(ahead.take(), first);
  assert.notEqual(ahead.take(), first);
  ahead.discard();
  assert.equal(first.killed, false);
});

test('a process that died while it waited is replaced', async (t) => {
  const { ahead, first } = startAhead(t);
  first.kill('SIGKILL');
  await once(first, 'exit');
  assert.notEqual(ahead.take(), first);
});

test('a process that is not needed ends', async (t) => {
  const { ahead, first } = startAhead(t);
  ahead.discard();
  assert.deepEqual(await once(first, 'exit'), [null, 'SIGKILL']);
});

test('an error of the system is reported when the process is needed', () => {
  const ahead = new HeadStart(() => {
    throw new Error('ENOMEM');
  });
  assert.throws(() => ahead.take(), /ENOMEM/);
});
