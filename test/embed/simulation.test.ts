import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from '../../embed/start-cluster.ts';
import { ask } from './ask.ts';

const RULES = `
- image: web:*-broken
  image-error: not found
- { image: 'web:*', namespace: default, labels: { app: web }, exit-code: 3, run-seconds: 5, logs: hello }
- { exit-code: 4 }
`;

test('a file defines how Pods behave, and their own annotations take precedence', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-simulation-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'simulation.yaml');
  await writeFile(path, RULES);
  const cluster = await startCluster({ seed: 3, flags: { 'simulation-file': path } });
  t.after(() => cluster.stop());
  const run = (name: string, image: string, annotations: object = {}): Promise<unknown> => {
    const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image }] };
    return cluster.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, labels: { app: 'web' }, annotations },
      spec,
    });
  };
  // biome-ignore lint/suspicious/noExplicitAny: answers of the API are read as they are.
  const stateOf = async (name: string): Promise<any> => {
    const { body } = await ask(cluster.kubeconfig, 'GET', `/api/v1/namespaces/default/pods/${name}`);
    const { phase, containerStatuses } = body['status'] as { phase: string; containerStatuses: { state: unknown }[] };
    return { phase, ...(containerStatuses[0]?.state as object) };
  };
  await run('broken', 'web:2-broken');
  await run('ends', 'web:1');
  await run('own', 'web:1', { 'simulation.keelson/exit-code': '0' });
  await cluster.advance(1_000);
  const { waiting } = await stateOf('broken');
  assert.deepEqual(waiting, { reason: 'ErrImagePull', message: 'failed to pull image "web:2-broken": not found' });
  await cluster.advance(10_000);
  const { phase, waiting: paused } = await stateOf('broken');
  assert.deepEqual([phase, paused.reason], ['Pending', 'ImagePullBackOff']);
  assert.equal((await stateOf('ends')).terminated.exitCode, 3);
  assert.equal((await stateOf('own')).terminated.exitCode, 0);
  // The image exists now, according to the annotation from the file.
  await run('broken', 'web:2-broken', { 'simulation.keelson/image-error': '' });
  await cluster.advance(10_000);
  assert.equal((await stateOf('broken')).terminated.exitCode, 3);

  // Changed rules reach new Pods at once, and existing ones soon. Invalid rules change nothing.
  await run('stuck', 'web:3-broken');
  await run('overridden', 'web:3-broken');
  await cluster.advance(1_000);
  await run('overridden', 'web:3-broken', { 'simulation.keelson/image-error': 'denied' });
  await writeFile(path, '\uFEFF- { exit-code: 5 }\r\n');
  await run('new', 'web:1');
  await cluster.advance(5_000);
  assert.equal((await stateOf('new')).terminated.exitCode, 5);
  assert.equal((await stateOf('stuck')).terminated.exitCode, 5);
  assert.match((await stateOf('overridden')).waiting.message, /denied$/);
  await writeFile(path, '- { exit-cod: 6 }');
  await run('after-mistake', 'web:1');
  await cluster.advance(5_000);
  assert.equal((await stateOf('after-mistake')).terminated.exitCode, 5);
  const events = JSON.stringify((await ask(cluster.kubeconfig, 'GET', '/api/v1/namespaces/default/events')).body);
  assert.match(events, /rule 1: unknown setting .{1,200}; the previous rules remain in use/);
});

test('a mistake in the file is reported', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-simulation-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'simulation.yaml');
  for (const [text, why] of [
    ['image: x', /is not a list of rules/],
    ['- { logs: [3] }', /rule 1: logs is neither a string nor a number/],
    ['- { exit-code: [1, x] }', /rule 1: exit-code must be a whole number, not "x"/],
    ['- { cpu.main: 1 }', /rule 1: cpu cannot name a container/],
    ['- { exit-cod: 3 }', /rule 1: unknown setting "exit-cod"; valid settings are start-seconds, /],
    ['- [x]', /rule 1 is not a map/],
    ['- { image: 3 }', /rule 1: image is not a string/],
    ['- {', /--simulation-file: .*simulation\.yaml: /],
  ] as const) {
    await writeFile(path, text);
    await assert.rejects(
      startCluster({ flags: { 'simulation-file': path } }).then((cluster) => cluster.stop()),
      why,
      text,
    );
  }
});
