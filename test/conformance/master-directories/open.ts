// Starts the current master on a fixture, and checks it. Arguments: the tar file, and the intended date in milliseconds.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { FIRST } from '../../../server/master/state/generation/generation.ts';
import { KEELSON } from '../../kit/cluster.ts';
import { WAIT } from '../../kit/masters.ts';
import { output, run } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import {
  BACKUP,
  CORE,
  type Expected,
  listKeys,
  readGeneration,
  readObject,
  readStore,
  runCommand,
  send,
  startMaster,
  statusOf,
  stopMaster,
  WIDGETS,
} from './master.ts';

/** The objects that expire, or that each start of an API server replaces. */
const SHORT_LIVED = /^\/registry\/(?:events|leases|masterleases|peerserverleases)\//;

const [tar = '', dateMs] = process.argv.slice(2);
assert.ok(Math.abs(Date.now() - Number(dateMs)) < 1_800_000, 'libfaketime has not set the date');
await output(run('tar', ['-xf', tar]));
const expected: Expected = JSON.parse(readFileSync('expected.json', 'utf8'));
const master = await startMaster(KEELSON, expected.flags);
await checkObjects();
await checkCredentials();
await checkSettings();
if (expected.isPaused) await endPause();
await checkWrites();
assert.deepEqual(readGeneration(), expected.generation ?? FIRST);
await stopMaster(master);
assert.match(
  await output(run(process.execPath, [KEELSON, 'backup', 'verify', ...BACKUP], WAIT)),
  /The archive is sound/,
);

async function checkObjects(): Promise<void> {
  for (const [path, object] of Object.entries(expected.objects)) assert.deepEqual(await readObject(path), object);
  const keys = new Set(await listKeys());
  const lost = expected.keys.filter((key) => !keys.has(key) && !SHORT_LIVED.test(key));
  assert.deepEqual(lost, []);
}

async function checkCredentials(): Promise<void> {
  for (const [name, user] of Object.entries(expected.users))
    assert.equal(await statusOf(user, `${CORE}/secrets/old`), 200, `the request of ${name} was rejected`);
  assert.equal(await statusOf(expected.users.alice, '/api/v1/secrets'), 403);
  for (const user of expected.revoked) assert.equal(await statusOf(user, '/apis'), 401);
  assert.match(await runCommand(KEELSON, ['token', 'list']), new RegExp(expected.joinTokenId));
}

async function checkSettings(): Promise<void> {
  assert.equal((await send('GET', '/version')).minor, expected.kubernetesMinor);
  const service = await send('POST', `${CORE}/services`, {
    metadata: { name: 'new' },
    spec: { ports: [{ port: 80 }] },
  });
  assert.match(service.spec.clusterIP, /^10\.200\.0\./);
  const spec = { containers: [{ name: 'web', image: 'web:1' }] };
  const pod = await send('POST', `${CORE}/pods?dryRun=All`, { metadata: { name: 'new' }, spec });
  const pullsAlways = expected.settings['enable-admission-plugins'] === 'AlwaysPullImages';
  assert.equal(pod.spec.containers[0].imagePullPolicy, pullsAlways ? 'Always' : 'IfNotPresent');
}

async function endPause(): Promise<void> {
  const status = await run(process.execPath, [KEELSON, 'status', '--data-dir=master'], WAIT);
  assert.match(status.stdout, /paused/);
  await runCommand(KEELSON, ['controllers', 'resume']);
}

async function checkWrites(): Promise<void> {
  await send('POST', `${CORE}/secrets`, { metadata: { name: 'new' }, stringData: { password: 'throwaway' } });
  const prefixes = (await readStore('/registry/secrets/kept')).map(({ value }) => atob(value).slice(0, 15));
  assert.deepEqual(prefixes, ['k8s:enc:aesgcm:', 'k8s:enc:aesgcm:']);
  const widget = await send('GET', `${WIDGETS}/old`);
  assert.equal((await send('PUT', `${WIDGETS}/old`, { ...widget, size: undefined })).size, 3);
  const scale = { metadata: { name: 'web' }, spec: { replicas: 2 } };
  await send('PUT', '/apis/apps/v1/namespaces/kept/deployments/web/scale', scale);
  await eventually('the controllers add a Pod', async () => (await send('GET', `${CORE}/pods`)).items[1], WAIT);
}
