import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startWholeServer } from '../kit/server.ts';
import { generate } from './generate.ts';
import { play } from './play.ts';
import { differenceOf } from './result.ts';

const scenesOf = (seed: number) => generate(seed, 100, (kind) => kind === 'ConfigMap');

test('a seed determines the cases', () => {
  assert.deepEqual(scenesOf(1), scenesOf(1));
  assert.notDeepEqual(scenesOf(1), scenesOf(2));
});

test('a scene that is played twice shows no difference, and accepted and rejected cases differ', async () => {
  const server = await startWholeServer();
  try {
    const [scene] = scenesOf(1);
    assert.ok(scene);
    const [first, second] = [await play(scene, server.send), await play(scene, server.send)];
    assert.deepEqual(
      first.map(({ code }) => code),
      second.map(({ code }) => code),
    );
    assert.deepEqual(
      first.filter(({ code }) => code < 400),
      second.filter(({ code }) => code < 400),
    );
    const [accepted, rejected] = [first[0], first.find(({ code }) => code >= 400)];
    assert.equal(accepted && rejected && differenceOf(accepted, rejected)?.aspect, 'code');
  } finally {
    await server.close();
  }
});
