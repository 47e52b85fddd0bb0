import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { cp, rename, rm, writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import type { PlanSummary } from '../../server/master/recovery/describe.ts';
import { createInstallation, SEVERAL_PROCESSES } from '../kit/installation.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output } from '../kit/process.ts';
import { releaseTest } from '../kit/release-test.ts';
import { eventually } from '../kit/wait.ts';
import { ONE_PROCESS, WITHOUT_PROOFS, WITHOUT_WORKLOADS } from './lean-masters.ts';
import { untilHealthy } from './master-status.ts';

/** Returns to a time before a revocation and a rotation of the CAs. The tests build on each other. */

const installation = await createInstallation(0);
after(installation.close);
const { archiveFlags: ARCHIVE, at, folder, network } = installation;
const master = await Machine.onLoopback(at('master'), {
  host: { ...network.outside, address: '127.0.0.1' },
  env: SEVERAL_PROCESSES,
});
const keelson = (...args: readonly string[]): Promise<string> => output(master.keelson(...args, '--data-dir=master'));
const accepts = async (user: string): Promise<boolean> =>
  (await master.kubectl('get --raw /api', { kubeconfig: at(user) })).code === 0;
const readPublished = async (): Promise<string> =>
  (await master.send('GET', '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication')).body.data[
    'client-ca-file'
  ];
const untilPublished = (ca: string) =>
  eventually('the CA is published', async () => (await readPublished()) === ca, WAIT);
const issue = async (user: string) => writeFile(at(user), await keelson('kubeconfig', `--user=${user}`));
/** Only the founding and the resume have several API-server processes. */
const start = (): Promise<string> => master.start([...founding, ONE_PROCESS]);
let founding: readonly string[] = [];
let newCa = '';

before(async () => {
  await installation.start([master], [WITHOUT_WORKLOADS, WITHOUT_PROOFS]);
  founding = master.args;
  await issue('early');
  await keelson('backup', 'now');
  await output(master.kubectl('create configmap deleted --from-literal=key=value'));
  await output(master.kubectl('delete configmap deleted'));
  await keelson('token', 'create', '--node');
  await keelson('snapshot', 'save', 'early.db');
  await master.server?.stop();
  await cp(at('master'), at('image'), { recursive: true });
  await start();
  await output(master.kubectl('delete secret --all -n kube-system'));
  await keelson('certs', 'rotate', '--ca');
  await assert.rejects(
    keelson('certs', 'rotate', '--ca', '--finish'),
    /locked out: early\. .* --allow-lockout accepts/,
  );
  await keelson('certs', 'rotate', '--ca', '--finish', '--allow-lockout');
  await Promise.all(['good', 'leaked'].map(issue));
  await keelson('certs', 'revoke', 'leaked');
  await master.server?.stop();
  newCa = master.credentials().ca;
  await rm(at('master'), { recursive: true });
  await cp(at('image'), at('master'), { recursive: true });
});

async function undelete(): Promise<void> {
  await keelson('undelete', 'configmap/deleted');
  assert.equal(await output(master.kubectl('get configmap deleted -o jsonpath={.data.key}')), 'value');
}

const digestFiles = (): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(at(name)).isFile())
    .map((name) => `${name} ${hash('sha256', readFileSync(at(name)))}`);

test('dry runs and a drill show the same trust, and change no file', async () => {
  const files = digestFiles();
  const planOf = async (...args: readonly string[]) => JSON.parse(await keelson(...args, '-o', 'json'));
  const ofSnapshot: PlanSummary = await planOf('snapshot', 'restore', 'early.db', '--pki=image/pki', '--dry-run');
  const plans: readonly PlanSummary[] = [
    ofSnapshot,
    await planOf('cluster', 'recover', '--dry-run'),
    (await planOf('backup', 'drill', `--at=${ofSnapshot.revision}`)).plan,
  ];
  for (const { keys, revocations, losses, deletedTokens } of plans)
    assert.deepEqual(
      [keys.from, keys.replaced, revocations.added, losses.length, deletedTokens.length],
      ['timeline 1', true, 1, 1, 1],
    );
  const text = await keelson('server', `--restore=${ofSnapshot.revision}`, '--dry-run', ...ARCHIVE);
  assert.match(text, /Lost writes: +at least \d+ writes in timeline 1.*1 from after the point.*The restore works/s);
  assert.deepEqual(digestFiles(), files);
});

test('a resume brings the CAs to a generation that began without the archive', async () => {
  await rename(at('archive'), at('unmounted'));
  await keelson('cluster', 'recover', '--allow-data-loss');
  await cp(at('unmounted'), at('archive'), { recursive: true });
  await keelson('cluster', 'resume', '--allow-data-loss');
  await start();
  assert.deepEqual(await Promise.all(['early', 'good', 'leaked'].map(accepts)), [false, true, false]);
  await untilPublished(newCa);
  await master.server?.stop();
  for (const name of ['archive', 'master']) await rm(at(name), { recursive: true });
  await rename(at('unmounted'), at('archive'));
  await cp(at('image'), at('master'), { recursive: true });
});

test('a recovery without the archive says so, and catches up when it returns', async () => {
  await rename(at('archive'), at('unmounted'));
  await assert.rejects(keelson('cluster', 'recover'), /revoked credentials may work again.* --allow-data-loss accepts/);
  assert.match(
    await keelson('cluster', 'recover', '--allow-data-loss'),
    /Warning: the archive \S+ could not be checked/,
  );
  await start();
  assert.equal(await accepts('early'), true);
  assert.match(await keelson('status'), /revocations and replaced CAs from before the last recovery/);
  await rename(at('unmounted'), at('archive'));
  await master.server?.waitFor(/deleted tokens that the archive shows as deleted/, WAIT.timeoutMs);
  await master.server?.waitFor(/checked the archive that the recovery could not reach/, WAIT.timeoutMs);
  assert.deepEqual(await Promise.all(['early', 'good', 'leaked'].map(accepts)), [false, true, false]);
  await untilPublished(newCa);
});

test('undelete reaches back before a recovery', undelete);

test('a resumed master takes the CAs and the revocations of the generation that it replaces', async () => {
  await master.server?.stop();
  await rm(at('master'), { recursive: true });
  await rename(at('image'), at('master'));
  await rename(at('archive'), at('unmounted'));
  await assert.rejects(keelson('cluster', 'resume'), /the archive, which may know of one, cannot be read/);
  await rename(at('unmounted'), at('archive'));
  await keelson('cluster', 'resume', '--allow-data-loss');
  await master.start(founding);
  assert.deepEqual(await Promise.all(['early', 'good', 'leaked'].map(accepts)), [false, true, false]);
  await untilPublished(newCa);
  await untilHealthy(master);
  await installation.assertInEffect([master]);
});

test('undelete reaches back before a resume', undelete);

releaseTest('of two recoveries of the same data, the second replaces the first', async () => {
  await master.server?.stop();
  await cp(at('master'), at('other'), { recursive: true });
  await keelson('cluster', 'recover', '--allow-data-loss');
  await output(master.keelson('cluster', 'recover', '--allow-data-loss', '--data-dir=other'));
  const first = master.launch();
  await first.waitFor(/a restore or recovery has replaced this cluster/, WAIT.timeoutMs);
  assert.equal(await first.exited, 3);
});

releaseTest('a revocation that was archived under a later key is applied when the cluster gets that key', async () => {
  await rm(at('master'), { recursive: true });
  await cp(at('other'), at('master'), { recursive: true });
  await start();
  await keelson('backup', 'now');
  await master.server?.stop();
  await writeFile(at('key'), `${randomBytes(32).toString('hex')}\n${readFileSync(at('key'))}`);
  await start();
  await keelson('certs', 'revoke', 'good');
  await master.server?.stop();
  await rm(at('master'), { recursive: true });
  await rename(at('other'), at('master'));
  assert.match(await keelson('cluster', 'recover', '--allow-data-loss'), /continues under another key/);
  await start();
  await master.server?.waitFor(/checked the archive that the recovery could not reach/, WAIT.timeoutMs);
  await eventually('the revocation', async () => !(await accepts('good')), { ...WAIT, everyMs: 1000 });
});
