import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { shell } from '../../base/shell-word.ts';
import type { Endpoints } from '../../cli/up/endpoints.ts';
import { environmentOfChildren } from '../../cli/up/environment.ts';
import type { Pulse } from '../../console/page/contract.ts';
import { createCa } from '../../pki/certificate.ts';
import { Page } from '../console/browser-requests.ts';
import { ask } from '../embed/ask.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const MAIN = fileURLToPath(new URL('../../cli/main.js', import.meta.url));
let folder = '';
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'keelson up ')); // with spaces: the banner quotes it
});
after(() => rm(folder, { recursive: true, force: true }));

const dataDir = (): string => join(folder, 'data');
const keelson = (...args: readonly string[]): ReturnType<typeof run> => run(process.execPath, [MAIN, ...args]);

/** Its API server rejects anonymous requests, so the command must authenticate. */
async function up(env: Readonly<Record<string, string>> = {}): Promise<Running> {
  const args = ['up', '--members', '1', '--port', '0', '--anonymous-auth=false', '--data-dir', dataDir()];
  const running = start(process.execPath, [MAIN, ...args], { env });
  try {
    await running.waitFor(/Ctrl-C stops it\./, 60_000);
    return running;
  } catch (error) {
    await running.stop();
    throw error;
  }
}

const endpoints = async (): Promise<Endpoints> =>
  JSON.parse(await readFile(join(dataDir(), 'endpoints.json'), 'utf8')) as Endpoints;

const pidsOf = ({ members, apiservers }: Endpoints): readonly number[] =>
  [...members, ...apiservers].map(({ pid }) => pid);

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

describe('keelson up: a cluster of one', { timeout: 240_000 }, () => {
  it('becomes ready, prints its addresses, reports its status, and stops on Ctrl-C', async () => {
    const running = await up({ ETCD_NAME: 'of-the-shell' });
    try {
      const found = await endpoints();
      assert.match(found.members[0]?.id ?? '', /^[0-9a-f]{1,16}$/);
      assert.match(found.apiservers[0]?.url ?? '', /^https:\/\/127\.0\.0\.1:\d+$/);
      for (const path of [found.kubeconfig, join(dataDir(), 'endpoints.json')])
        assert.equal((await stat(path)).mode & 0o777, 0o600);
      assert.match(await readFile(found.ca ?? '', 'utf8'), /BEGIN CERTIFICATE/);

      assert.ok(running.output().includes(`export ETCDCTL_ENDPOINTS=${found.members[0]?.client}\n`));
      assert.ok(running.output().includes(`export KUBECONFIG='${found.kubeconfig}'\n`));
      assert.match(running.errors(), /this command sets itself: ETCD_NAME/);
      const log = await readFile(join(dataDir(), 'logs', 'm1.log'), 'utf8');
      assert.doesNotMatch(
        log,
        /"level":"warn"(?!.*"msg":"(?:slow|Node ))/,
        'no warning about what the program set itself',
      );

      const linkFile = join(dataDir(), 'console-link');
      await running.waitFor(/Console, for one browser: the link in .+\n/, 60_000);
      assert.equal((await stat(linkFile)).mode & 0o777, 0o600);
      const link = (await readFile(linkFile, 'utf8')).trim();
      const page = await Page.signIn(new URL(link).origin, { link });
      await running.waitFor(/signed in to the console; for the next one: the link in /, 60_000);
      assert.notEqual((await readFile(linkFile, 'utf8')).trim(), link);
      assert.doesNotMatch(running.output() + running.errors(), /#sign-in=/, 'no log gets the link');
      assert.equal((await page.post('/api/members/m1/kill')).status, 200);
      await eventually(
        'both processes are started again',
        async () => {
          const now = await endpoints();
          const isNew = pidsOf(now).every((pid) => pid > 0 && !pidsOf(found).includes(pid));
          return isNew && (await page.post<Pulse>('/api/pulse')).body.error === undefined;
        },
        { timeoutMs: 60_000 },
      );

      const second = await keelson('up', '--data-dir', dataDir());
      assert.equal(second.code, 2);
      assert.match(second.stderr, /^keelson: --data-dir: [^\n]*process \d+ uses this directory[^\n]*\n$/);

      const status = await keelson('status', '--data-dir', dataDir());
      assert.equal(status.code, 0, status.stderr);
      assert.match(status.stdout, /^1 of 1 members are reachable, m1 is the leader, revision \d+\.\n/);
      assert.match(status.stdout, /No alarms\./);
      assert.match(status.stdout, /https:\S+ +ready/);
      const json = JSON.parse((await keelson('status', '--data-dir', dataDir(), '--json')).stdout) as {
        readonly leader: string;
        readonly members: readonly { readonly id: string; readonly role: string; readonly sizeBytes: number }[];
      };
      assert.equal(json.leader, 'm1');
      assert.deepEqual(
        json.members.map(({ id, role }) => [id, role]),
        [[found.members[0]?.id, 'leader']],
      );
      assert.equal(await running.stop('SIGINT'), 0);
      assert.deepEqual(pidsOf(await endpoints()).filter(isAlive), []);
      const down = await keelson('status', '--data-dir', dataDir(), '--timeout', '300ms');
      assert.equal(down.code, 1);
      assert.match(
        down.stderr,
        /^keelson: no member is reachable \(http:\S+: connect ECONNREFUSED 127\.0\.0\.1:\d+\)\n$/,
      );
    } finally {
      await running.stop();
    }
  });

  it('exits when a process rejects an environment variable, and reports why', async () => {
    const scratch = join(folder, 'refused');
    const args = [MAIN, 'up', '--members', '1', '--port', '0', '--data-dir', scratch];
    const { code, stderr } = await run(process.execPath, args, { env: { ETCD_SNAPSHOT_COUNT: 'many' } });
    assert.equal(code, 2, stderr);
    assert.match(stderr, /\nkeelson: m1 failed to start: invalid value "many" for --snapshot-count[^\n]*\n$/);
  });

  it('leaves no process behind when it is killed, and starts again with its data; a terminal that closes stops it', async () => {
    const killed = await up();
    const pids = pidsOf(await endpoints());
    await killed.stop('SIGKILL');
    const { kubeconfig } = await endpoints();
    const changed = (await readFile(kubeconfig, 'utf8')).replace(/^( +)cluster: keelson$/m, '$&\n$1namespace: x');
    await writeFile(kubeconfig, changed);
    const running = await up();
    try {
      assert.match(await readFile(kubeconfig, 'utf8'), /namespace: x/, 'what its user has set stays');
      await eventually('the old processes are gone', () => (pids.some(isAlive) ? undefined : true), {
        timeoutMs: 60_000,
      });
      const now = pidsOf(await endpoints());
      running.child.stdout?.destroy();
      running.child.stderr?.destroy();
      assert.equal(await running.stop('SIGHUP'), 0);
      assert.deepEqual(now.filter(isAlive), []);
    } finally {
      await running.stop();
    }
  });
});

it('ends by the signal, not by a crash, when its terminal is closed', { timeout: 120_000 }, async (t) => {
  if (!existsSync('/usr/bin/script')) return t.skip('no program `script` makes a terminal here');
  const [scratch, ended] = [join(folder, 'terminal'), join(folder, 'ended')];
  const command = [MAIN, 'up', '--members', '1', '--port', '0', '--console=false', '--data-dir', scratch];
  // The shell is the session leader: only it is signalled when the terminal closes, as when a window is closed.
  const program = shell`${process.execPath} ${command}`;
  const inside = `trap 'kill -HUP $!' HUP; ${program} & wait $!; wait $!; echo $? > ${shell`${ended}`}`;
  const terminal = start('/usr/bin/script', ['-qc', inside, '/dev/null'], { env: { SHELL: '/bin/sh' } });
  try {
    await terminal.waitFor(/Ctrl-C stops it\./, 60_000);
  } finally {
    await terminal.stop('SIGKILL');
  }
  const code = await eventually('the cluster has ended', () => readFile(ended, 'utf8').catch(() => undefined), {
    timeoutMs: 60_000,
  });
  assert.equal(code, '129\n', 'SIGHUP is signal 1; a crash has another number');
});

it('--detach and down; with --client-ca-file, over the quota, through the balancer', {
  timeout: 240_000,
}, async (t) => {
  const [scratch, caFile] = [join(folder, 'detached'), join(folder, 'other-ca.crt')];
  const where = ['--data-dir', scratch];
  const args = [MAIN, 'up', '--detach', '--members=2', '--nodes=0', '--port=0', '--console=false', ...where];
  const read = async () => JSON.parse(await readFile(join(scratch, 'endpoints.json'), 'utf8')) as Endpoints;
  t.after(() => keelson('down', ...where));
  const first = await run(process.execPath, args, { timeoutMs: 90_000 });
  assert.equal(first.code, 0, first.stderr);
  const found = await read();
  assert.ok(!found.apiservers.some(({ url }) => url === found.server));
  assert.ok((await readFile(found.kubeconfig, 'utf8')).includes(`server: ${found.server}\n`));
  assert.equal((await run(process.execPath, args)).code, 2, 'the directory is in use');
  assert.match(
    (await keelson('top', '--kubeconfig', found.kubeconfig)).stdout,
    /^API servers: m1 \(.*\), m2 \(.*\)\.\n/,
  );
  const alarm = JSON.stringify({
    action: 'ACTIVATE',
    alarm: 'NOSPACE',
    memberID: String(BigInt(`0x${found.members[0]?.id}`)),
  });
  assert.equal(
    (await fetch(`${found.members[0]?.client}/v3/maintenance/alarm`, { method: 'POST', body: alarm })).status,
    200,
  );
  assert.equal((await keelson('down', ...where)).stdout, 'Stopped.\n');
  assert.deepEqual(pidsOf(found).filter(isAlive), []);
  assert.equal((await keelson('down', ...where)).stdout, 'The cluster is not running.\n');

  await writeFile(caFile, createCa('other', Date.now()).certificatePem);
  const second = await run(process.execPath, [...args, '--client-ca-file', caFile], { timeoutMs: 90_000 });
  assert.equal(second.code, 0, second.stderr);
  assert.equal((await read()).server, found.server);
  assert.equal((await ask(found.kubeconfig, 'GET', '/api/v1/namespaces')).status, 200);
});

it('variables for settings that `up` controls do not reach its members; others do', () => {
  const { environment, ignored } = environmentOfChildren({ ETCD_NAME: 'x', ETCD_SNAPSHOT_COUNT: '5', HOME: '/root' });
  assert.deepEqual(environment, { ETCD_SNAPSHOT_COUNT: '5', HOME: '/root' });
  assert.deepEqual(ignored, ['ETCD_NAME']);
});
