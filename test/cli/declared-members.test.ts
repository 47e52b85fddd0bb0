import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { layOutMembers, type MemberLayout, memberFlags, untilHealthy } from '../kit/etcd.ts';
import { type Running, run, start } from '../kit/process.ts';
import { eventually } from '../kit/wait.ts';

const WAIT = { timeoutMs: 120_000, everyMs: 200 };

async function setUp(t: TestContext) {
  const { path, remove } = await temporaryFolder();
  const started: Running[] = [];
  t.after(() => Promise.all(started.map((each) => each.stop('SIGKILL'))).then(remove));
  const [first, second, third] = await layOutMembers(path, 3);
  assert.ok(first && second && third);
  const launch = (member: MemberLayout, all: readonly MemberLayout[], ...flags: readonly string[]): Running => {
    const running = start(process.execPath, [KEELSON, 'member', ...memberFlags(member, all), ...flags]);
    started.push(running);
    return running;
  };
  return { first, second, third, launch };
}

async function call({ clientUrl }: MemberLayout, path: string, body: object = {}): Promise<string> {
  const init = { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(10_000) };
  const response = await fetch(`${clientUrl}/v3/${path}`, init);
  const text = await response.text();
  assert.equal(response.status, 200, text);
  return text;
}

const shrink = ({ name, peerUrl }: MemberLayout, ...flags: readonly string[]) =>
  run(process.execPath, [KEELSON, 'cluster', 'shrink', `--to=${name}=${peerUrl}`, ...flags], WAIT);

test('a waiting member is alive, says why it is not ready, and stops when asked', async (t) => {
  const { first, second, launch } = await setUp(t);
  const member = launch(first, [first, second], '--declared-members');
  await member.waitFor(/waiting to start/, WAIT.timeoutMs);
  assert.equal((await fetch(`${first.clientUrl}/livez`)).status, 200);
  const ready = await fetch(`${first.clientUrl}/readyz`);
  assert.equal(ready.status, 503);
  assert.match(await ready.text(), /a new cluster needs all declared members.*m1 does not respond/);
  assert.match((await shrink(first)).stdout, /^no declared member runs \(m0: it waits to start\)/);
  assert.equal(await member.stop(), 0);
});

test('a corrected archive reaches a member that waits, which then writes to it', async (t) => {
  const { first, second, third, launch } = await setUp(t);
  const [file, archive] = [second.dataDir, third.dataDir];
  writeFileSync(file, `backup-url: file://${file}/below-a-file`);
  const member = launch(first, [first], '--declared-members', `--backup-settings-file=${file}`);
  await member.waitFor(/the archive cannot be read/, WAIT.timeoutMs);
  mkdirSync(archive);
  writeFileSync(file, `backup-url: file://${archive}\nbackup-encryption: false`);
  await untilHealthy(first.clientUrl, member);
  await eventually('an archive', () => readdirSync(archive).length > 0, WAIT);
});

test('a shrink needs no certificate to see that nothing runs', async (t) => {
  const { first } = await setUp(t);
  const secure = { ...first, peerUrl: first.peerUrl.replace('http:', 'https:') };
  const { code, stdout } = await shrink(secure, '--skip-stopped', `--cert=${first.dataDir}`, `--key=${first.dataDir}`);
  assert.equal(code, 0);
  assert.match(stdout, /does not exist.*\nno declared member runs/);
});

test('a member that was added by hand starts, and one with a lost log rejoins under a new ID', async (t) => {
  const { first, second, third, launch } = await setUp(t);
  await untilHealthy(first.clientUrl, launch(first, [first], '--declared-members'));
  await call(first, 'kv/put', { key: btoa('a'), value: btoa('kept') });
  // Two voters have no quorum until the new one runs.
  await call(first, 'cluster/member/add', { peerURLs: [second.peerUrl] });
  const added = launch(second, [first, second], '--declared-members', '--initial-cluster-state=existing');
  const all = [first, second, third];
  const joiner = launch(third, all, '--declared-members');
  await joiner.waitFor(/has caught up, and votes/, WAIT.timeoutMs);
  await joiner.stop();
  rmSync(join(third.dataDir, 'wal'), { recursive: true });
  const rejoiner = launch(third, all, '--declared-members');
  await rejoiner.waitFor(/has caught up, and votes/, WAIT.timeoutMs);
  assert.match(rejoiner.errors(), /the log is lost.*\n(.*\n)*.*"replaced":"[0-9a-f]+","oldData":".*damaged-1"/);
  assert.ok(readdirSync(join(third.dataDir, 'damaged-1')).includes('backend'));
  const read = await eventually('a read', () => call(third, 'kv/range', { key: btoa('a') }), WAIT);
  assert.ok(read.includes(btoa('kept')), read);
  assert.match((await shrink(first, '--dry-run')).stdout, /^would remove m[12] \(\w+\), m[12] \(\w+\)\n$/);

  await Promise.all([added.stop(), rejoiner.stop()]);
  const [skipped, failed] = await Promise.all([shrink(first, '--skip-stopped'), shrink(first, '--timeout=1s')]);
  assert.deepEqual([skipped.code, failed.code], [0, 1]);
  assert.match(skipped.stdout, /^skipped m[12] .*: they do not run, and the others have no quorum\n$/);
});

test('a cluster that was founded beside stopped data gives way to it, and keeps its own', async (t) => {
  const { first, second, third, launch } = await setUp(t);
  const all = [first, second, third];
  const from = `--from=${all.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`;
  const original = all.map((member) => launch(member, all, '--declared-members'));
  await eventually('a write', () => call(second, 'kv/put', { key: btoa('old') }), WAIT);
  await original[0]?.stop();
  const upgrade = (old: string) =>
    shrink(first, from.replace('--from', '--to'), '--new-template=a', `--old-template=${old}`, '--timeout=0s');
  await eventually('a quorum', () => call(second, 'kv/put', { key: btoa('old') }), WAIT);
  assert.match((await upgrade('b')).stderr, /would restart m2, which the quorum needs: m0 is stopped/);
  assert.equal((await upgrade('a')).code, 0);
  rmSync(first.dataDir, { recursive: true });
  const [refused, forced] = await Promise.all([
    shrink(first, from, '--skip-stopped', '--timeout=1s'),
    shrink(first, from, '--force', '--timeout=1s'),
  ]);
  assert.deepEqual([refused.code, forced.code], [1, 0]);
  assert.match(refused.stderr, /m1 runs, and no member that stays is in a quorum with it/);
  await Promise.all(original.map((member) => member.stop()));
  assert.equal((await shrink(first, from, '--skip-stopped')).code, 0);

  const founder = launch(first, [first], '--declared-members');
  await eventually('a write', () => call(first, 'kv/put', { key: btoa('new') }), WAIT);
  const returned = [second, third].map((member) => launch(member, all, '--declared-members'));
  const advice = /has older data, so this member serves nothing and keeps its data\. To join that cluster, /;
  await founder.waitFor(advice, WAIT.timeoutMs);
  assert.match(await (await fetch(`${first.clientUrl}/readyz`)).text(), advice);
  assert.ok((await call(third, 'kv/range', { key: btoa('old') })).includes(btoa('old')));

  await Promise.all([founder, ...returned].map((member) => member.stop()));
  await launch(first, [first], '--declared-members').waitFor(/first declare and start m[12], m[12]\./, WAIT.timeoutMs);
  const record = readFileSync(join(first.dataDir, 'DISPLACED'));
  for (const { dataDir } of [second, third]) rmSync(dataDir, { recursive: true });
  const [joiner] = [second, third].map((member) => launch(member, all, '--declared-members'));
  const read = await eventually('a read', () => call(first, 'kv/range', { key: btoa('new') }), WAIT);
  assert.ok(read.includes(btoa('new')), read);

  // Release 0.6.0 leaves the record in place when it joins under a new ID.
  await joiner?.waitFor(/has caught up, and votes/, WAIT.timeoutMs);
  await joiner?.stop();
  writeFileSync(join(second.dataDir, 'DISPLACED'), record);
  await untilHealthy(second.clientUrl, launch(second, all, '--declared-members'));
});

test('without --declared-members, the peer port changes no membership', async (t) => {
  const { first, second, launch } = await setUp(t);
  await untilHealthy(first.clientUrl, launch(first, [first]));
  const joiner = launch(second, [first, second], '--declared-members');
  await joiner.waitFor(/m0 runs without --declared-members/, WAIT.timeoutMs);
  await joiner.stop();
  assert.ok(!(await call(first, 'cluster/member/list')).includes(second.peerUrl));
  await call(first, 'cluster/member/add', { peerURLs: [second.peerUrl], isLearner: true });
  const { code, stderr } = await shrink(first);
  assert.equal(code, 1);
  assert.match(stderr, /cannot remove \w+: m0 runs without --declared-members/);
});

test('a sole voter updates its peer URL; with a second voter it names the remedy, and with a lost log a backup', async (t) => {
  const { first, second, third, launch } = await setUp(t);
  const original = launch(first, [first]);
  await untilHealthy(first.clientUrl, original);
  await original.stop();
  const moved = { ...first, peerUrl: third.peerUrl };
  const sole = launch(moved, [moved]);
  await sole.waitFor(/updated the peer URL of this member/, WAIT.timeoutMs);
  await sole.stop();

  const log = join(first.dataDir, 'wal');
  renameSync(log, `${log}-away`);
  const damaged = await run(process.execPath, [KEELSON, 'member', ...memberFlags(moved, [moved])], WAIT);
  assert.match(damaged.stderr, /^(?!.*rebuild).*the log is lost.*only member of its cluster.*restore a backup/m);
  renameSync(`${log}-away`, log);

  const again = launch(moved, [moved], '--declared-members');
  await eventually('the new URL', async () => (await call(first, 'cluster/member/list')).includes(moved.peerUrl), WAIT);
  await call(first, 'cluster/member/add', { peerURLs: [second.peerUrl] });
  await again.stop();
  const remedy = new RegExp(`outdated peer URL ${moved.peerUrl}.*member update \\w+ --peer-urls=${first.peerUrl}`);
  await launch(first, [first, second]).waitFor(remedy, WAIT.timeoutMs);
});
