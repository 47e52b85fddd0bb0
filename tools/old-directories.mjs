// Creates the data directories in test/member/directories with the build of another checkout. Data that this version
// wrote must open in all later ones.
//
// Usage: node tools/old-directories.mjs CHECKOUT NAME
//
// CHECKOUT must be built (npm run build). NAME is the prefix of the file names, e.g. 0.7.0.
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';
import { brotliCompressSync, constants } from 'node:zlib';

const [checkout = '', name = ''] = process.argv.slice(2);
const target = join(import.meta.dirname, '..', 'test', 'member', 'directories');
/** @param {string} path */
const load = (path) => import(pathToFileURL(resolve(checkout, 'dist', path)).href);
/** @type {typeof import('../test/member/kit.ts')} */
const { RealCluster } = await load('test/member/kit.js');
/** @type {typeof import('../proto/gen/etcd.ts')} */
const messages = await load('proto/gen/etcd.js');
/** @type {typeof import('../member/start/metadata.ts')} */
const { DIRECTORY_FORMAT } = await load('member/start/metadata.js');

/** @param {string} text */
const bytes = (text) => new TextEncoder().encode(text);
const TEN_YEARS_S = 315_360_000;

/**
 * Writes every kind of data that a directory can hold, and compacts half of the history.
 * @param {import('../test/member/kit.ts').RealCluster} cluster
 */
async function fill(cluster) {
  const client = cluster.client('m1');
  /** @param {string} key @param {string} value */
  const put = (key, value, more = {}) =>
    client.put({ ...messages.EMPTY_PUT_REQUEST, key, value: bytes(value), ...more });
  for (const id of [7n, 8n]) await client.leaseGrant({ ID: id, TTL: TEN_YEARS_S });
  for (let i = 0; i < 300; i++)
    await put(`k${i % 50}`, `value ${i} `.repeat(1 + (i % 9)), i % 10 === 0 && { lease: 7n });
  const range = { ...messages.EMPTY_DELETE_RANGE_REQUEST, key: 'k1', rangeEnd: 'k2' };
  await client.deleteRange(range);
  await client.leaseRevoke({ ID: 8n });
  await put('large', 'x'.repeat(100_000));
  const { header } = await put('k1', 'again');
  await client.compact({ revision: (header?.revision ?? 0) - 100, physical: true });
  for (let i = 0; i < 20; i++) await put(`later${i % 5}`, `${i}`);
  const auth = cluster.auth('m1');
  await auth.roleAdd({ name: 'root' });
  await auth.userAdd({ ...messages.EMPTY_AUTH_USER_ADD_REQUEST, name: 'root', password: 'secret' });
  await auth.userGrantRole({ user: 'root', role: 'root' });
}

/**
 * Returns the state that a later version must read back.
 * @param {import('../test/member/kit.ts').RealCluster} cluster
 */
async function stateOf(cluster) {
  const client = cluster.client('m1');
  const { hash, compactRevision, hashRevision } = await cluster.member('m1').hashKv(0);
  const { leases } = await client.leaseLeases();
  const { users } = await cluster.auth('m1').userList();
  const { count } = await client.range({ ...messages.EMPTY_RANGE_REQUEST, key: '\0', rangeEnd: '\0' });
  return { hash, compactRevision, hashRevision, leases: leases.map(({ ID }) => String(ID)), users, count };
}

/** @param {string} root @returns {[string, string][]} */
function filesIn(root, directory = root) {
  return readdirSync(directory).flatMap((entry) => {
    const path = join(directory, entry);
    if (statSync(path).isDirectory()) return filesIn(root, path);
    return /^LOG|^LOCK|\.tmp$/.test(entry) ? [] : [[relative(root, path), readFileSync(path).toString('latin1')]];
  });
}

mkdirSync(target, { recursive: true });
for (const end of ['killed', 'stopped', 'checkpoint']) {
  const cluster = await RealCluster.create(1, {
    limits: { checkpointKeys: end === 'checkpoint' ? 1 : 10_000 },
    auth: { tokens: { type: 'simple', ttlMs: 300_000 }, bcryptCost: 4 },
  });
  await cluster.start();
  await cluster.leader();
  await fill(cluster);
  const state = await stateOf(cluster);
  if (end === 'killed') await cluster.kill('m1');
  else await cluster.member('m1').stop();
  const text = JSON.stringify({ state, files: Object.fromEntries(filesIn(cluster.config('m1').dataDir)) });
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 };
  const packed = brotliCompressSync(Buffer.from(text), { params });
  writeFileSync(join(target, `${name}-format${DIRECTORY_FORMAT}-${end}.json.br`), packed);
  process.stdout.write(`${end}: ${packed.length} B ${JSON.stringify(state)}\n`);
}
process.exit(0);
