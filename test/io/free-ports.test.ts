import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { run } from '../kit/process.ts';

test('another process gets none of the ports that this one has not used yet', {
  skip: process.platform !== 'linux' && 'needs abstract sockets',
}, async () => {
  const own: number[] = [];
  for (let i = 0; i < 15; i++) own.push(...(await freePorts(100)));
  const script = `const { freePorts } = await import('${new URL('../../io/node/free-ports.js', import.meta.url)}');
    for (let i = 0; i < 15; i++) console.log((await freePorts(100)).join(' '));`;
  const { code, stdout, stderr } = await run(process.execPath, ['--input-type=module', '-e', script]);
  assert.equal(code, 0, stderr);
  assert.equal(new Set([...own, ...stdout.trim().split(/\s/).map(Number)]).size, 3_000);
});
