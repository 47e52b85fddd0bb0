import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { copyFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { S3_LIMITS } from '../../backup/limits.ts';
import { S3Client } from '../../backup/stores/s3-client.ts';
import { s3Settings } from '../../backup/stores/s3-settings.ts';
import { S3Store } from '../../backup/stores/s3-store.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { checkStore } from '../backup/store-suite.ts';
import { Authority } from '../kit/authority.ts';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { leaderOf, startKeelson } from '../kit/etcd.ts';
import { eventually, type Running, run, start } from '../kit/process.ts';
import { contentOf, Writers } from '../kit/writers.ts';

const MINIO = process.env['KEELSON_TEST_MINIO'];
const SECRET = 'a-secret-that-no-log-may-show';
const IO = { clock: nodeClock, random: nodeRandom, pageKeys: 3 };
const PATIENT = { timeoutMs: 90_000 };

describe('continuous backup on a real S3 server', {
  skip: MINIO === undefined && 'KEELSON_TEST_MINIO is not set',
}, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let minio: Running | undefined;
  let env: Record<string, string>;

  const storeAt = (url: string, environment = env): S3Store => new S3Store(s3Settings(new URL(url), environment), IO);
  const keelson = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(process.execPath, [KEELSON, ...args], { env, ...PATIENT });
    assert.equal(code, 0, `${args.join(' ')}\n${stdout}${stderr}`);
    return stdout;
  };

  before(async () => {
    folder = await temporaryFolder();
    const authority = await Authority.create(folder.path, 'ca');
    const identity = await authority.issue('minio', { commonName: 'minio', names: ['IP:127.0.0.1'] });
    const certs = join(folder.path, 'certs');
    await mkdir(certs);
    await copyFile(identity.cert, join(certs, 'public.crt'));
    await copyFile(identity.key, join(certs, 'private.key'));
    await writeFile(join(folder.path, 'key'), randomBytes(32).toString('base64'));
    const [port] = await freePorts(1);
    const own = { HOME: folder.path, MINIO_BROWSER: 'off', MINIO_UPDATE: 'off', MINIO_CI_CD: 'on' };
    const args = ['server', '--quiet', '--address', `127.0.0.1:${port}`, '--certs-dir', certs, join(folder.path, 's3')];
    minio = start(MINIO ?? '', args, { env: { ...own, MINIO_ROOT_USER: 'keelson', MINIO_ROOT_PASSWORD: SECRET } });
    env = {
      HOME: folder.path,
      AWS_ENDPOINT_URL_S3: `https://127.0.0.1:${port}`,
      AWS_CA_BUNDLE: authority.ca,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: 'keelson',
      AWS_SECRET_ACCESS_KEY: SECRET,
      AWS_SESSION_TOKEN: '',
    };
    const client = new S3Client(s3Settings(new URL('s3://backups'), env), IO);
    await eventually('a bucket', () => client.call({ method: 'PUT', key: '' }), {
      ...PATIENT,
      about: () => minio?.errors() ?? '',
    }).finally(() => client.close());
  });

  after(async () => {
    await minio?.stop('SIGKILL');
    await folder.remove();
  });

  it('keeps the contract of an object store, with an unusual prefix, parts and pages', async (t) => {
    const store = storeAt("s3://backups/a b+c&d='ü'");
    t.after(() => store.close());
    await checkStore(store);

    const large = randomBytes(S3_LIMITS.partBytes + 1000);
    const digest = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
    await store.put('large', [large]);
    await store.put('large', [Buffer.alloc(large.length)]);
    assert.equal(digest(await buffer(store.get('large'))), digest(large));

    const names = Array.from({ length: 10 }, (_, i) => `many/${i}`);
    for (const name of names) await store.put(name, [Buffer.of(1)]);
    const listed = await store.list('many/', 'many/1');
    assert.deepEqual(
      listed.map(({ name }) => name),
      names.slice(2),
    );
  });

  it('names a wrong secret, a missing bucket and an unknown CA', async () => {
    const cases = [
      ['s3://backups', { AWS_SECRET_ACCESS_KEY: 'wrong' }, /403 SignatureDoesNotMatch$/],
      ['s3://absent', {}, /404 NoSuchBucket$/],
      ['s3://backups', { AWS_CA_BUNDLE: '' }, /certificate/],
    ] as const;
    for (const [url, own, message] of cases) {
      const store = storeAt(url, { ...env, ...own });
      await assert.rejects(store.list('timelines/'), message).finally(() => store.close());
    }
  });

  it('restores after a leader change and the loss of all three members under load', async (t) => {
    const archive = ['--backup-url=s3://backups/prod', `--backup-key-file=${join(folder.path, 'key')}`];
    const members = join(folder.path, 'members');
    const cluster = await startKeelson(members, 3, archive, { env });
    t.after(() => cluster.stop());
    const writers = new Writers(cluster.clientUrls, { writers: 4, prefix: 'k/', pauseMs: 5 });
    t.after(() => writers.stop());
    // Waits until the archive has passed the writes so far, and is keeping up.
    const archived = async (): Promise<void> => {
      const count = writers.acknowledged.length + 100;
      const { revision } = await eventually('more writes', async () => writers.acknowledged[count], PATIENT);
      const isArchived = async (url: string): Promise<boolean> => {
        const metrics = await (await fetch(`${url}/metrics`)).text();
        return Number(/^keelson_backup_revision (\d+)/m.exec(metrics)?.[1]) >= revision;
      };
      const check = async () => (await isArchived(cluster.clientUrls[await leaderOf(cluster)] ?? '')) || undefined;
      await eventually('an upload', check, PATIENT);
    };
    await archived();
    await cluster.restart(await leaderOf(cluster));
    await archived();
    const safe = writers.acknowledged.length;
    await eventually('writes after the upload', async () => writers.acknowledged[safe + 50], PATIENT);
    await Promise.all(cluster.processes.map((member) => member.stop('SIGKILL')));
    const acknowledged = await writers.stop();
    await rm(members, { recursive: true });
    for (const member of cluster.processes) assert.ok(!member.errors().includes(SECRET));

    const [clientPort, peerPort] = await freePorts(2);
    const [url, peerUrl] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`];
    const own = [`--data-dir=${join(folder.path, 'restored')}`, `--initial-advertise-peer-urls=${peerUrl}`];
    const restored = JSON.parse(await keelson('backup', 'restore', ...archive, '--latest', ...own, '-o', 'json')) as {
      readonly revision: number;
    };
    const listen = [`--listen-client-urls=${url}`, `--listen-peer-urls=${peerUrl}`];
    const member = start(process.execPath, [KEELSON, 'member', ...own, ...listen, ...archive], { env });
    t.after(() => member.stop());
    await member.waitFor(/archived a base/, PATIENT.timeoutMs);
    const content = await eventually('the restored keys', () => contentOf(url, 'k/'), PATIENT);
    for (const { key, value, revision } of acknowledged)
      assert.equal(content.get(key), revision <= restored.revision ? value : undefined, key);
    const lost = acknowledged.filter(({ revision }) => revision > restored.revision);
    assert.ok(acknowledged.length - lost.length >= 200);
    const lostMs = (lost.at(-1)?.atMs ?? 0) - (lost[0]?.atMs ?? 0);
    t.diagnostic(`lost ${lost.length} of ${acknowledged.length} acknowledged writes: the last ${lostMs} ms`);

    const line = /Backup: archived up to revision \d+ in timeline 2/;
    await eventually('the status', async () => line.exec(await keelson('status', `--endpoints=${url}`))?.[0], PATIENT);
    assert.match(await keelson('backup', 'verify', ...archive), /The archive is sound/);
    const { timelines } = JSON.parse(await keelson('backup', 'list', ...archive, '-o', 'json')) as {
      readonly timelines: readonly { readonly parent: number | null }[];
    };
    assert.deepEqual(
      timelines.map(({ parent }) => parent),
      [null, 1],
    );
    assert.ok(!member.errors().includes(SECRET));
  });
});
