import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { utf8Bytes } from '../../base/bytes.ts';
import { EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { destroyClusters, RealCluster } from './kit.ts';

after(destroyClusters);

/** Data directories as earlier builds wrote them; tools/old-directories.mjs makes them. */
const DIRECTORIES = fileURLToPath(new URL('../../../test/member/directories/', import.meta.url));

interface OldDirectory {
  readonly state: unknown;
  /** By path, each byte a character. */
  readonly files: Readonly<Record<string, string>>;
}

const names = (await readdir(DIRECTORIES)).filter((name) => name.endsWith('.json.br'));
assert.ok(names.length >= 9);

for (const name of names) {
  test(`${name.replace('.json.br', '')}: all data of an earlier build is readable`, { timeout: 60_000 }, async (t) => {
    const { state, files }: OldDirectory = JSON.parse(
      brotliDecompressSync(await readFile(join(DIRECTORIES, name))).toString(),
    );
    const cluster = await RealCluster.create(1, { limits: { checkpointKeys: 1 } });
    t.after(() => cluster.destroy());
    for (const [path, content] of Object.entries(files)) {
      const full = join(cluster.config('m1').dataDir, path);
      await mkdir(dirname(full), { recursive: true });
      await writeFile(full, content, 'latin1');
    }
    await cluster.start();
    await cluster.leader();
    const started = cluster.events.get('m1')?.find((event) => event.type === 'started');
    assert.equal(started?.type === 'started' && started.fromCheckpoint, false, 'its checkpoint has an earlier format');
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

/** As tools/old-directories.mjs has it. */
async function stateOf(cluster: RealCluster): Promise<unknown> {
  const client = cluster.client('m1');
  const { hash, compactRevision, hashRevision } = await cluster.member('m1').hashKv(0);
  const { leases } = await client.leaseLeases();
  const { users } = await cluster.auth('m1').userList();
  const { count } = await client.range({ ...EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' });
  return { hash, compactRevision, hashRevision, leases: leases.map(({ ID }) => String(ID)), users, count };
}
