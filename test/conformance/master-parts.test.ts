import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { freePorts } from '../../io/node/free-ports.ts';
import { EMPTY_PUT_REQUEST } from '../../proto/gen/etcd.ts';
import { nodeHost } from '../../server/host/node.ts';
import { machineAt } from '../../server/master/state/directory.ts';
import { onStore } from '../../server/master/state/store-client.ts';
import { client, temporaryFolder } from '../kit/cluster.ts';
import { type Host, LOOPBACK } from '../kit/hosts.ts';
import { joinArgs, Machine, WAIT } from '../kit/masters.ts';
import { output, run } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
/** Makes any process of a master fill its heap on a signal. */
const EXHAUST = "process.on('SIGUSR2', () => { for (const all = []; ; ) all.push(new Array(1e6).fill(0.5)); });";

/** Gives a master its own process group. */
const IN_OWN_GROUP: Host = {
  ...LOOPBACK,
  start: (command, args, options) => LOOPBACK.start('setsid', [command, ...args], options),
};

function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

function findPart(parent: number, name: string): Promise<number> {
  const children = (): readonly number[] => readProc(parent, `task/${parent}/children`).split(' ').map(Number);
  return eventually(
    name,
    () => children().find((pid) => readProc(pid, 'cmdline').startsWith(`keelson: ${name}`)),
    WAIT,
  );
}

const untilGone = (pid: number): Promise<true> =>
  eventually(`the exit of ${pid}`, () => readProc(pid, 'cmdline') === '', WAIT);

// A sole master has no quorum to hide behind: any restart of its member would begin a new term.
describe('the parts of a master', { timeout: 600_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let master: Machine;
  let term = 0;
  let joinCommand: readonly string[] = [];
  const at = (name: string): string => join(folder.path, name);
  const pid = (): number => master.server?.pid ?? Number.NaN;
  const apiServer = (): Promise<number> => findPart(pid(), 'apiserver');
  const restarts = (part: string): Promise<number> =>
    master.metric(`keelson_master_part_restarts_total{part="${part}"}`);

  /** Asserts that the store takes a write in its first term, and archives it. */
  async function assertStoreUnaffected(): Promise<void> {
    const { header } = await onStore(machineAt(nodeHost, master.dataDir), 'put', (kv) =>
      kv.put({ ...EMPTY_PUT_REQUEST, key: 'probe' }),
    );
    term ||= Number(header?.raftTerm);
    assert.equal(header?.raftTerm, term);
    const isArchived = async (): Promise<boolean> =>
      (await master.metric('keelson_backup_revision')) >= Number(header?.revision);
    await eventually('the upload', isArchived, WAIT);
  }

  async function assertApiWorks(): Promise<void> {
    await master.untilServing();
    assert.equal((await master.send('POST', MAPS, { metadata: { generateName: 'a-' } })).code, 201);
  }

  before(async () => {
    folder = await temporaryFolder();
    await writeFile(at('exhaust.cjs'), EXHAUST);
    await writeFile(at('policy.yaml'), 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: None }]\n');
    await writeFile(at('key'), 'ab'.repeat(32));
    const env = { NODE_OPTIONS: `--max-old-space-size=192 --require=${at('exhaust.cjs')}` };
    // The path is too long for a Unix socket.
    master = await Machine.onLoopback(at('m'.repeat(120)), { host: IN_OWN_GROUP, env });
    const founded = await master.start([
      ...['server', '--init', '--secure-port=0', '--max-concurrent-streams=2', '--shutdown-delay-duration=3s'],
      ...[
        `--backup-url=file://${at('archive')}`,
        `--backup-key-file=${at('key')}`,
        `--audit-policy-file=${at('policy.yaml')}`,
        `--audit-log-path=${at('audit')}`,
      ],
    ]);
    joinCommand = joinArgs(founded);
    await assertStoreUnaffected();
  });
  after(async () => {
    await master?.server?.stop('SIGKILL');
    await folder?.remove();
  });

  it('the kernel prefers to kill the children', async () => {
    const scoreOf = (of: number): number => Number(readProc(of, 'oom_score_adj'));
    assert.equal(scoreOf(await apiServer()), Math.min(1000, scoreOf(pid()) + (scoreOf(pid()) < 0 ? 250 : 500)));
  });

  it("the API server keeps its rights when the store's authentication is enabled", async () => {
    const pki = join(master.dataDir, 'pki');
    const tls = [`--cacert=${pki}/store-ca.crt`, `--cert=${pki}/store-client.crt`, `--key=${pki}/store-client.key`];
    for (const command of ['user add root --no-password', 'auth enable'])
      await output(run(client('ETCDCTL'), [`--endpoints=${master.clientUrl}`, ...tls, ...command.split(' ')]));
    await assertApiWorks();
  });

  it('killed controllers are counted, and leave the API server running', async () => {
    const server = await apiServer();
    process.kill(await findPart(server, 'controllers'), 'SIGKILL');
    await eventually('the count', async () => (await restarts('controllers')) === 1, WAIT);
    await assertApiWorks();
    assert.equal(await apiServer(), server);
  });

  for (const [fate, signal] of [
    ['killed', 'SIGKILL'],
    ['out of memory', 'SIGUSR2'],
  ] as const) {
    it(`an API server that is ${fate} restarts on its port, and costs neither a term nor an upload`, async () => {
      const [server, count] = [await apiServer(), await restarts('apiserver')];
      process.kill(server, signal);
      await untilGone(server);
      await assertStoreUnaffected();
      await assertApiWorks();
      assert.equal(await restarts('apiserver'), count + 1);
      if (signal === 'SIGUSR2') assert.match(master.server?.errors() ?? '', /heap out of memory/);
    });
  }

  it('an API server that cannot start again is retried until it can', async () => {
    await rm(at('audit'));
    await mkdir(at('audit'));
    process.kill(await apiServer(), 'SIGKILL');
    await master.server?.waitFor(/--audit-log-path: cannot write/, WAIT.timeoutMs);
    await assertStoreUnaffected();
    assert.equal(await master.metric('keelson_master_part_up{part="apiserver"}'), 0);
    await rm(at('audit'), { recursive: true });
    await assertApiWorks();
  });

  it('a frozen API server does not hold up the store, and ends with a killed master', async () => {
    const server = await apiServer();
    const controllers = await findPart(server, 'controllers');
    process.kill(server, 'SIGSTOP');
    await assertStoreUnaffected();
    await master.server?.stop('SIGKILL');
    await Promise.all([server, controllers].map(untilGone));
    await master.start();
  });

  it('a signal to the process group drains the API server before the member stops', async () => {
    assert.ok(master.server !== undefined);
    // Until it has its name, a new process does not ignore the signal.
    await findPart(await apiServer(), 'controllers');
    const exited = once(master.server.child, 'exit');
    process.kill(-pid(), 'SIGINT');
    await eventually('the drain', async () => (await master.send('GET', '/readyz')).code !== 200, WAIT);
    assert.equal((await master.send('POST', MAPS, { metadata: { name: 'last' } })).code, 201);
    assert.deepEqual(await exited, [0, null]);
    assert.doesNotMatch(master.server.errors(), /"level":"error"/);
  });

  it('a first start that the API server rejects ends the master with its message', async () => {
    await rm(at('audit'));
    await mkdir(at('audit'));
    const running = master.launch();
    assert.deepEqual(await once(running.child, 'close'), [2, null]);
    assert.match(running.errors(), /\nkeelson: --audit-log-path: cannot write \S+: EISDIR\n$/);
  });

  it('a master whose store is deleted stops, instead of acknowledging writes to deleted files', async () => {
    await rm(at('audit'), { recursive: true });
    const running = master.launch();
    await master.untilReady();
    const closed = once(running.child, 'close');
    await rm(join(master.dataDir, 'store/wal'), { recursive: true });
    assert.deepEqual(await closed, [1, null]);
    assert.match(running.errors(), /the data of this master, \S+, is missing/);
  });

  it('a sole master without its log or store is advised to restore, not to rebuild', async () => {
    for (const [lost, code] of [
      ['store/wal', 5],
      ['store', 1],
    ] as const) {
      await rm(join(master.dataDir, lost), { recursive: true, force: true });
      const running = master.launch();
      assert.deepEqual(await once(running.child, 'close'), [code, null]);
      assert.match(running.errors(), /^keelson: (?!.*rebuild).*This is the only master.*restore a backup/m);
    }
  });

  it('a signal ends a start that is waiting for its cluster', async () => {
    const nobody = `https://127.0.0.1:${await freePorts(1)}`;
    master = await Machine.onLoopback(at('joiner'));
    const running = master.launch(joinCommand.with(2, nobody));
    await running.waitFor(/waiting for/, WAIT.timeoutMs);
    assert.equal(await running.stop(), 0);
  });
});
