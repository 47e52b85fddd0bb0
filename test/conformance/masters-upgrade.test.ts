import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { prefixEnd, utf8Text } from '../../base/bytes.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { onStore } from '../../master/store-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { sendTo } from '../apiserver/kit/server.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { eventually, run, start } from '../kit/process.ts';
import { LocalMaster, WAIT } from './local-master.ts';
import { joinArgs, output } from './masters-kit.ts';
import { buildCommit } from './old-version.ts';

/** The last build whose masters are one process and have no record of the cluster's settings. */
const OLD_COMMIT = '7df6e1bd';
const SECRETS = '/api/v1/namespaces/default/secrets';

const keelson = (...args: readonly string[]): Promise<string> => output(run(process.execPath, [KEELSON, ...args]));

test('three masters are upgraded one at a time under load, and no request fails', { timeout: 900_000 }, async (t) => {
  const folder = await temporaryFolder();
  const at = (name: string): string => join(folder.path, name);
  const masters: LocalMaster[] = [];
  t.after(async () => {
    await Promise.all(masters.map((master) => master.process?.stop('SIGKILL')));
    await folder.remove();
  });
  const program = await buildCommit(OLD_COMMIT, at('old'));
  await writeFiles(at);
  const backup = [`--backup-url=file://${at('archive')}`, `--backup-key-file=${at('backup.key')}`];
  for (const name of ['m1', 'm2', 'm3']) {
    const founded = masters[0]?.process?.output();
    const master = await LocalMaster.create(at(name), [
      ...(founded === undefined ? ['server', '--init', '--service-cluster-ip-range=10.200.0.0/24'] : joinArgs(founded)),
      ...[`--name=${name}`, '--shutdown-delay-duration=2s', `--encryption-provider-config=${at('encryption.yaml')}`],
      ...[`--audit-policy-file=${at('policy.yaml')}`, `--audit-log-path=${at(`${name}.audit`)}`, ...backup],
    ]);
    masters.push(master);
    await master.start({ program });
  }
  const [first] = masters as [LocalMaster];
  const address = `127.0.0.1:${await freePorts(1)}`;
  const servers = masters.map(({ url }) => url).join();
  const balancer = start(process.execPath, [program, 'balance', `--listen=${address}`, `--servers=${servers}`]);
  t.after(() => balancer.stop('SIGKILL'));
  await balancer.waitFor(/(?:API server is ready[\s\S]*){3}/, WAIT.timeoutMs);

  const load = startLoad(`https://${address}`, new Agent({ keepAlive: true, ...first.credentials() }));
  try {
    await load.progress();
    // The steps of docs/operating/upgrading.md.
    await keelson('snapshot', 'save', at('before.db'), `--data-dir=${first.dataDir}`);
    for (const master of masters) {
      assert.equal(await master.process?.stop(), 0, master.process?.errors());
      await master.start();
      await load.progress();
    }
    await eventually('a healthy cluster', () => keelson('status', '--check', `--data-dir=${first.dataDir}`), WAIT);
  } finally {
    await load.stop();
  }
  assert.deepEqual(load.failures, []);
  t.diagnostic(`${3 * load.names.length} requests`);

  const names = load.names.toSorted();
  for (const master of masters) {
    const items: { metadata: { name: string } }[] = (await master.send('GET', SECRETS)).body.items;
    assert.deepEqual(
      items.map(({ metadata }) => metadata.name),
      names,
    );
  }
  const key = '/registry/secrets/default/';
  const all = { ...EMPTY_RANGE_REQUEST, key, rangeEnd: prefixEnd(key) };
  const { kvs, header } = await onStore(first.dataDir, 'cannot read', (kv) => kv.range(all));
  const prefixes = kvs.map((bytes) => utf8Text(decodeKeyValue(bytes).value.subarray(0, 22)));
  assert.deepEqual([...new Set(prefixes)], ['k8s:enc:aescbc:v1:one:']);
  const isArchived = async (): Promise<true | undefined> => {
    const revisions = await Promise.all(masters.map((master) => master.metric('keelson_backup_revision')));
    return revisions.some((revision) => revision >= Number(header?.revision)) || undefined;
  };
  await eventually('the archive has the last write', isArchived, WAIT);
  assert.match(await keelson('backup', 'verify', ...backup), /in timeline 1\.\nThe archive is sound/);
  const audited = (await Promise.all(masters.map(({ dataDir }) => readFile(`${dataDir}.audit`, 'utf8')))).join();
  assert.deepEqual(
    names.filter((name) => !audited.includes(`${SECRETS}/${name}"`)),
    [],
  );
});

async function writeFiles(at: (name: string) => string): Promise<void> {
  const createKey = (): string => randomBytes(32).toString('base64');
  await writeFile(at('backup.key'), createKey());
  await writeFile(
    at('encryption.yaml'),
    `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{ resources: [secrets], providers: [{ aescbc: { keys: [{ name: one, secret: "${createKey()}" }] } }] }]
`,
  );
  await writeFile(
    at('policy.yaml'),
    'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: Metadata, verbs: [update] }]\n',
  );
}

/** Creates, updates and reads Secrets from four writers, without any retry. */
function startLoad(url: string, agent: Agent) {
  const names: string[] = [];
  const failures: string[] = [];
  let isDone = false;
  const send = async (method: string, path: string, body?: unknown) => {
    const reply = await sendTo(url, agent, { method, path, body, headers: undefined });
    assert.ok(reply.code < 300, `${method} ${path}: ${JSON.stringify(reply.body)}`);
    return reply.body;
  };
  const write = async (name: string): Promise<void> => {
    const created = await send('POST', SECRETS, { metadata: { name } });
    await send('PUT', `${SECRETS}/${name}`, { ...created, data: { a: 'Yg==' } });
    assert.deepEqual((await send('GET', `${SECRETS}/${name}`)).data, { a: 'Yg==' });
    names.push(name);
  };
  const writers = [...'abcd'].map(async (writer) => {
    for (let i = 0; !isDone; i++, await pause(20))
      await write(`${writer}-${i}`).catch((error: unknown) => failures.push(`${new Date().toISOString()} ${error}`));
  });
  const progress = async (): Promise<void> => {
    const wanted = names.length + 40;
    await eventually('more writes', () => names.length >= wanted || undefined, {
      ...WAIT,
      about: () => `${failures[0]}`,
    });
  };
  const stop = async (): Promise<void> => {
    isDone = true;
    await Promise.all(writers);
    agent.destroy();
  };
  return { names, failures, progress, stop };
}
