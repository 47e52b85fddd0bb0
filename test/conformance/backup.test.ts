import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it, test } from 'node:test';
import { S3_LIMITS } from '../../backup/limits.ts';
import { type Environment, s3Settings } from '../../backup/stores/s3-settings.ts';
import { S3Store } from '../../backup/stores/s3-store.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { archiveOn } from '../backup/kit.ts';
import { checkStore } from '../backup/store-suite.ts';
import { clientAt, temporaryFolder } from '../kit/cluster.ts';
import { type Minio, S3_SECRET, startMinio } from '../kit/minio.ts';
import { type Running, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

/** The S3 store on real servers. backup-masters.test.ts runs a whole control plane on one. */

const IO = { clock: nodeClock, random: nodeRandom, pageKeys: 3 };
const TIMELINE = { number: 1, cluster: 'c', createdMs: 0, parent: 0 };

const folder = await temporaryFolder();
after(() => folder.remove());

const storeAt = (url: string, env: Environment): S3Store => new S3Store(s3Settings(new URL(url), env), IO);

async function untilServing(server: Running, env: Environment): Promise<void> {
  const store = storeAt('s3://backups', env);
  const options = { timeoutMs: 90_000, about: server.errors };
  await eventually('the bucket', () => store.list('timelines/'), options).finally(() => store.close());
}

async function checkPartsAndPages(
  store: S3Store,
  { isConditional }: { readonly isConditional: boolean },
): Promise<void> {
  const large = randomBytes(S3_LIMITS.partBytes + 1000);
  await store.put('large', [large]);
  if (isConditional) await store.put('large', [Buffer.alloc(large.length)]);
  assert.ok(large.equals(await buffer(store.get('large'))));

  const names = Array.from({ length: 10 }, (_, i) => `many/${i >> 2}/${i}`);
  for (const name of names) await store.put(name, [Buffer.of(1)]);
  const listed = await store.list('many/', 'many/0/1');
  assert.deepEqual(
    listed.map(({ name }) => name),
    names.slice(2),
  );
  assert.equal((await archiveOn(store).claim(TIMELINE)).isReplaceable ?? false, !isConditional);
}

test('rclone serves parts and pages, and is found to ignore conditional writes', async (t) => {
  const root = join(folder.path, 'rclone');
  await mkdir(join(root, 'backups'), { recursive: true });
  const [port] = await freePorts(1);
  const args = ['serve', 's3', `--addr=127.0.0.1:${port}`, `--auth-key=keelson,${S3_SECRET}`, root];
  const server = start(clientAt('rclone/bin/rclone'), args, { env: { HOME: folder.path } });
  t.after(() => server.stop('SIGKILL'));
  const credentials = { AWS_ACCESS_KEY_ID: 'keelson', AWS_SECRET_ACCESS_KEY: S3_SECRET };
  const env = { HOME: folder.path, AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`, ...credentials };
  await untilServing(server, env);
  const store = storeAt('s3://backups/prod', env);
  t.after(() => store.close());
  await checkPartsAndPages(store, { isConditional: false });
});

describe('minio', () => {
  let minio: Minio;

  before(async () => {
    const [port = 0] = await freePorts(1);
    minio = await startMinio(folder.path, { address: '127.0.0.1', port });
    await untilServing(minio.server, minio.env);
  });
  after(() => minio?.server.stop('SIGKILL'));

  it('keeps the contract of an object store, with an unusual prefix, parts and pages', async (t) => {
    const store = storeAt("s3://backups/a b+c&d='ü'", minio.env);
    t.after(() => store.close());
    await checkStore(store);
    await checkPartsAndPages(store, { isConditional: true });
  });

  it('names a wrong secret, a missing bucket and an unknown CA', async () => {
    const cases = [
      ['s3://backups', { AWS_SECRET_ACCESS_KEY: 'wrong' }, /403 SignatureDoesNotMatch$/],
      ['s3://absent', {}, /404 NoSuchBucket$/],
      ['s3://backups', { AWS_CA_BUNDLE: '' }, /certificate.* \(set AWS_CA_BUNDLE\)$/],
    ] as const;
    for (const [url, own, message] of cases) {
      const store = storeAt(url, { ...minio.env, ...own });
      await assert.rejects(store.list('timelines/'), message).finally(() => store.close());
    }
  });
});
