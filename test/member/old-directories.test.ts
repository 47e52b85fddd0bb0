import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync, crc32 } from 'node:zlib';
import { utf8Bytes } from '../../base/bytes.ts';
import { startMember } from '../../member/member.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { destroyClusters, RealCluster, realIo } from './kit.ts';

after(destroyClusters);

/** Data directories as earlier builds wrote them; tools/old-directories.mjs makes them. */
const DIRECTORIES = fileURLToPath(new URL('../../../test/member/directories/', import.meta.url));

interface OldDirectory {
  readonly state: unknown;
  /** By path, each byte a character. */
  readonly files: Readonly<Record<string, string>>;
}

const names = (await readdir(DIRECTORIES)).filter((name) => name.endsWith('.json.br'));
assert.ok(names.length >= 15);

for (const name of names) {
  const title = name.replace('.json.br', '');
  const format = Number(/format(\d)/.exec(name)?.[1]);
  test(`${title}: all data is readable, and is written in the newest format`, { timeout: 60_000 }, async (t) => {
    const cluster = await RealCluster.create(1, { limits: { checkpointKeys: 1 } });
    t.after(() => cluster.destroy());
    const { dataDir } = cluster.config('m1');
    const state = await unpack(name, dataDir);
    if (format < 5) await assertNeedsSpace(cluster, format);
    await cluster.start();
    await cluster.leader();
    const events = cluster.events.get('m1') ?? [];
    const started = events.find((event) => event.type === 'started');
    assert.equal(started?.type === 'started' && started.fromCheckpoint, false, 'their saved indexes are outdated');
    assert.deepEqual(
      events.filter(({ type }) => type === 'convertingDirectory'),
      format < 5 ? [{ type: 'convertingDirectory', fromFormat: format, toFormat: 5 }] : [],
    );
    const number = format < 5 ? '2' : '1';
    assert.equal(await readFile(join(dataDir, 'FORMAT'), 'utf8'), 'keelson 5\n');
    assert.equal(await readFile(join(dataDir, 'backend/CURRENT'), 'utf8'), `${number} apart\n`);
    assert.deepEqual((await readdir(join(dataDir, 'backend'))).sort(), [number, 'CURRENT']);
    assert.deepEqual(await stateOf(cluster), state);

    await cluster.client('m1').put({ ...EMPTY_PUT_REQUEST, key: 'new', value: utf8Bytes('value') });
    const after = await stateOf(cluster);
    assert.notDeepEqual(after, state);
    await cluster.kill('m1');
    await cluster.start();
    await cluster.leader();
    assert.deepEqual(await stateOf(cluster), after);
  });
}

test('a directory of a later format is rejected', async (t) => {
  const cluster = await RealCluster.create(1);
  t.after(() => cluster.destroy());
  const { dataDir } = cluster.config('m1');
  await unpack('0.7.0-format5-stopped.json.br', dataDir);
  await writeFile(join(dataDir, 'FORMAT'), 'keelson 6\n');
  await assert.rejects(cluster.start(), /says "keelson 6"; this version reads keelson 1 to keelson 5: upgrade/);
});

/** Writes the files of a fixture, and returns its state. */
async function unpack(name: string, dataDir: string): Promise<unknown> {
  const { state, files }: OldDirectory = JSON.parse(
    brotliDecompressSync(await readFile(join(DIRECTORIES, name))).toString(),
  );
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(dataDir, path)), { recursive: true });
    await writeFile(join(dataDir, path), content, 'latin1');
  }
  return state;
}

/** Asserts that a start without space for the conversion names that space, and changes no file. */
async function assertNeedsSpace(cluster: RealCluster, format: number): Promise<void> {
  const config = cluster.config('m1');
  const before = await filesIn(config.dataDir);
  await assert.rejects(startMember(config, { ...realIo(), freeDiskBytes: async () => 2 ** 20 }), {
    code: 'NO_SPACE',
    message: new RegExp(
      `from format ${format} to 5 needs 1[78] MB of free space, and the disk has 1 MB. Nothing was changed`,
    ),
  });
  assert.deepEqual(await filesIn(config.dataDir), before);
}

/** Returns the checksum of each file, by its path. */
async function filesIn(directory: string): Promise<Record<string, number>> {
  const files: Record<string, number> = {};
  for (const path of await readdir(directory, { recursive: true }))
    if ((await stat(join(directory, path))).isFile()) files[path] = crc32(await readFile(join(directory, path)));
  return files;
}

/** As tools/old-directories.mjs has it. */
async function stateOf(cluster: RealCluster): Promise<unknown> {
  const client = cluster.client('m1');
  const { hash, compactRevision, hashRevision } = await cluster.member('m1').hashKv(0);
  const { leases } = await client.leaseLeases();
  const { users } = await cluster.auth('m1').userList();
  const { count } = await client.range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' });
  return { hash, compactRevision, hashRevision, leases: leases.map(({ ID }) => String(ID)), users, count };
}
