import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { type ClientHttp2Session, connect } from 'node:http2';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { USAGE_PATH, type UsageReport } from '../../base/usage-report.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { Machine, WAIT } from '../kit/masters.ts';
import { output, readProc } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const POLICY = 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata, verbs: [create] }]\n';
const NEW_MAP = { metadata: { generateName: 'a-' } };

const childrenOf = (pid = 0): readonly number[] =>
  readProc(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number);

/** Returns its current connection. */
type Client = () => ClientHttp2Session;

/** Like client-go, it repeats a request that was not sent because a GOAWAY came first. */
const call = (client: Client, path: string, body?: object) =>
  send(client(), path, body).catch((error: Error) =>
    error.message.endsWith('REFUSED_STREAM') ? send(client(), path, body) : Promise.reject(error),
  );

async function send(session: ClientHttp2Session, path: string, body?: object) {
  const stream = session.request({
    ':method': body ? 'POST' : 'GET',
    ':path': path,
    'content-type': 'application/json',
  });
  const [headers] = await once(body ? stream.end(JSON.stringify(body)) : stream, 'response');
  return { code: headers[':status'], id: headers['audit-id'], text: String(Buffer.concat(await stream.toArray())) };
}

describe('a master with three workers', { timeout: 600_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let master: Machine;
  const opened: ClientHttp2Session[] = [];
  const at = (name: string): string => join(folder.path, name);
  const dispatcher = (): number => childrenOf(master.server?.pid)[0] ?? Number.NaN;
  const workers = (): readonly number[] => childrenOf(dispatcher());
  const keelson = (...args: readonly string[]) => master.keelson(...args, `--data-dir=${master.dataDir}`);

  function open(): ClientHttp2Session {
    const session = connect(master.url, master.credentials()).on('error', () => undefined);
    opened.push(session);
    return session;
  }

  async function metric(series: RegExp): Promise<readonly number[]> {
    const lines: readonly string[] = (await master.send('GET', '/metrics')).body.split('\n');
    return lines.filter((line) => series.test(line)).map((line) => Number(line.split(' ').at(-1)));
  }

  const isSpread = async (): Promise<boolean> =>
    (await metric(/^keelson_apiserver_worker_connections/)).filter((count) => count >= 3).length === 3;

  /** Returns clients that follow GOAWAY, once every worker has some of them. */
  async function connectClients() {
    await eventually('the end of earlier clients', async () => !(await isSpread()), WAIT);
    const clients = Array.from({ length: 15 }, () => {
      let session = open();
      return () => (session = session.closed || session.destroyed ? open() : session);
    });
    await untilSpread(clients);
    return clients;
  }

  const untilSpread = (clients: readonly Client[]) =>
    eventually(
      'an even spread',
      () => Promise.all(clients.map((client) => call(client, '/version'))).then(isSpread),
      WAIT,
    );

  before(async () => {
    folder = await temporaryFolder();
    await writeFile(at('policy.yaml'), POLICY);
    master = await Machine.onLoopback(at('data'), { flags: ['--apiserver-workers=3'] });
    await master.start([
      'server',
      '--init',
      `--audit-policy-file=${at('policy.yaml')}`,
      `--audit-log-path=${at('audit')}`,
    ]);
  });
  afterEach(() => {
    for (const session of opened.splice(0)) session.destroy();
  });
  after(async () => {
    await master.server?.stop('SIGKILL');
    await folder.remove();
  });

  it('has one audit log, one set of metrics and limits, and one report of its use', async () => {
    const clients = await connectClients();
    const series = /^apiserver_request_total(?=.*"POST")(?=.*"configmaps")(?=.*"201")/;
    const [earlier = 0] = await metric(series);
    const created = await Promise.all(clients.map((client) => call(client, MAPS, NEW_MAP)));
    await eventually(
      'the audit events',
      async () => {
        const log = await readFile(at('audit'), 'utf8');
        return created.every(({ id }) => log.split(id).length === 3);
      },
      WAIT,
    );
    await eventually('the count', async () => (await metric(series)).join() === String(earlier + 15), WAIT);
    const seats = (await metric(/^apiserver_flowcontrol_nominal_limit_seats/)).reduce((a, b) => a + b);
    assert.ok(seats >= 600 && seats < 625, `${seats} seats`);
    await Promise.all(clients.map((client) => once(client().request({ ':path': `${MAPS}?watch=1` }), 'response')));
    const report = async (client: Client): Promise<UsageReport> => JSON.parse((await call(client, USAGE_PATH)).text);
    await eventually('the watches', async () => (await report(open)).users.some(({ watches }) => watches === 15), WAIT);
    const reports = await Promise.all(clients.map((client) => report(client)));
    assert.equal(new Set(reports.map(({ server }) => server)).size, 1);
    assert.equal(workers().flatMap(childrenOf).length, 1, 'one worker has the controllers');
  });

  it('serves an established CRD on every connection', async () => {
    const clients = await connectClients();
    for (const [i, client] of clients.entries()) {
      const group = `g${i}.example.com`;
      const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
      const spec = { group, scope: 'Cluster', names: { plural: 'ships', kind: 'Ship' }, versions };
      const events = client().request({ ':path': `${CRDS}?watch=1&fieldSelector=metadata.name%3Dships.${group}` });
      assert.equal((await call(client, CRDS, { metadata: { name: `ships.${group}` }, spec })).code, 201);
      await events.find((chunk) => String(chunk).includes('InitialNamesAccepted'));
      const served = clients.map((other) => call(other, `/apis/${group}/v1${i % 2 === 0 ? '/ships' : ''}`));
      for (const { code } of await Promise.all(served)) assert.equal(code, 200);
    }
  });

  it('loses only the connections of a killed worker, and gives its successor a share again', async () => {
    const clients = await connectClients();
    const sessions = clients.map((client) => client());
    const primary = workers().find((pid) => childrenOf(pid).length > 0);
    assert.ok(primary);
    process.kill(primary, 'SIGKILL');
    await eventually('the loss', () => sessions.some(({ destroyed }) => destroyed), WAIT);
    assert.ok(sessions.filter(({ destroyed }) => !destroyed).length >= 5);
    assert.equal((await master.send('POST', '/api/v1/namespaces', { metadata: { name: 'later' } })).code, 201);
    await untilSpread(clients);
    await eventually(
      'the controllers',
      async () => (await master.send('GET', '/api/v1/namespaces/later/serviceaccounts/default')).code === 200,
      WAIT,
    );
    assert.equal(await master.metric('keelson_master_part_restarts_total{part="apiserver"}'), 1);
  });

  it('serves beside a hung worker, and confirms no revocation while that exists', async () => {
    await writeFile(at('alice'), await output(keelson('kubeconfig', '--user=alice')));
    const hung = workers().find((pid) => childrenOf(pid).length === 0);
    assert.ok(hung);
    process.kill(hung, 'SIGSTOP');
    const { code } = await keelson('certs', 'revoke', at('alice'));
    assert.ok(code !== 0 || !workers().includes(hung));
    for (let i = 0; i < 9; i++) assert.equal((await call(open, MAPS, NEW_MAP)).code, 201);
    await eventually('its replacement', () => !workers().includes(hung), WAIT);
    await eventually('the confirmation', async () => (await keelson('certs', 'revoke', at('alice'))).code === 0, WAIT);
    assert.match((await master.kubectl('get --raw /api', { kubeconfig: at('alice') })).stderr, /must be logged in/);
  });

  it('stays ready and fails no request while a setting changes', async () => {
    const [clients, before] = [await connectClients(), workers()];
    let isDone = false;
    // The clients take turns, so that a request begins every 50 ms.
    const keepCalling = async (client: Client, i: number): Promise<void> => {
      for (await pause(50 * i); !isDone; await pause(50 * clients.length))
        assert.equal((await call(client, MAPS, NEW_MAP)).code, 201);
    };
    const keepProbing = async (): Promise<void> => {
      for (; !isDone; await pause(100)) assert.equal((await master.send('GET', '/readyz/shutdown')).code, 200);
    };
    const changed = output(keelson('config', 'set', 'allow-privileged=false')).finally(() => (isDone = true));
    await Promise.all([changed, keepProbing(), ...clients.map(keepCalling)]);
    assert.equal(new Set([...before, ...workers()]).size, 6);
    const containers = [{ name: 'a', image: 'a', securityContext: { privileged: true } }];
    for (const client of clients)
      assert.equal(
        (await call(client, '/api/v1/namespaces/default/pods', { ...NEW_MAP, spec: { containers } })).code,
        422,
      );
  });

  it('takes the workers along when the dispatcher is killed, and when the master stops', async () => {
    const areGone = (pids: readonly number[]): boolean => pids.every((pid) => readProc(pid, 'cmdline') === '');
    const first = workers();
    process.kill(dispatcher(), 'SIGKILL');
    await eventually('their exit', () => areGone(first), WAIT);
    await master.untilServing();
    const second = workers();
    await master.server?.stop();
    assert.deepEqual([second.length, areGone(second), master.server?.child.exitCode], [3, true, 0]);
  });
});
