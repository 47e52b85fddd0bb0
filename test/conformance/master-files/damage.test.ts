/**
 * Damages every file of a real master's directory in every way. All cases run in this process, and a seeded sample on
 * real masters. `KEELSON_DAMAGE=all` runs all of them there.
 */

import assert from 'node:assert/strict';
import { createPrivateKey, sign, verify, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { parseYaml } from '../../../apiserver/scheme/yaml-text.ts';
import { Prng } from '../../../base/prng.ts';
import { restoreSettings } from '../../../config/snapshot-options.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { kubeconfig } from '../../../kube-client/kubeconfig-writer.ts';
import { readCertificates } from '../../../server/archiver/certificates.ts';
import { nodeHost } from '../../../server/host/node.ts';
import { restoreMasterSnapshot } from '../../../server/master/recovery/restore-snapshot.ts';
import { parseChecked } from '../../../server/master/state/checked-files.ts';
import { pathsOf, readRecord, requireRecord, storeAccess } from '../../../server/master/state/directory.ts';
import { createAuthorities, placeAuthorities, SHARED_FILES } from '../../../server/master/state/keys/authorities.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { HARM_NAMES, HARMS, type Harm } from '../../kit/harms.ts';
import { Machine, WAIT } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import { eventually, soon } from '../../kit/wait.ts';
import { type Contents, liveThroughChanges, putFile, readDirectory } from './cluster.ts';
import { ScratchMaster, withoutQuorum } from './scratch.ts';

const SAMPLE = 2;
const SECRETS = '/api/v1/namespaces/default/secrets';
const LEAF = /^pki\/(apiserver|admin|kubelet-client|store-(?:server|peer|client))\.(?:crt|key)$/;

const folder = await temporaryFolder();
const at = (name: string): string => join(folder.path, name);
const first = await Machine.onLoopback(at('m1'), { flags: ['--name=m1'] });
const second = await Machine.onLoopback(at('m2'), { flags: ['--name=m2'] });
const prng = new Prng(1);
let [own, older, foreign]: [Contents, Contents, Contents] = [new Map(), new Map(), new Map()];
let kv: KvClient;
let scratch: ScratchMaster;

before(async () => {
  older = await liveThroughChanges(first, second);
  const isSettled = (): boolean =>
    requireRecord(pathsOf(first.dataDir)).others.length > 0 &&
    readFileSync(join(first.dataDir, 'settings/common.json'), 'utf8') === '[]' &&
    ![...readDirectory(first.dataDir).keys()].some((name) => name.startsWith('audit-'));
  await eventually('the first master has recorded the join', isSettled, WAIT);
  [own, foreign] = [readDirectory(first.dataDir), readDirectory(second.dataDir)];
  scratch = new ScratchMaster(at('scratch'), own);
  const paths = pathsOf(first.dataDir);
  kv = connectKvClient({ ...storeAccess(paths, requireRecord(paths)), endpoints: [first.clientUrl] });
});
after(async () => {
  await kv?.close();
  for (const { server } of [first, second]) await server?.stop('SIGKILL');
  await folder.remove();
});

/** Returns every case that changes a file. */
const allCases = (): readonly { name: string; harm: Harm; content: Buffer | undefined }[] =>
  [...own].flatMap(([name, intact]) => {
    const versions = { own: intact, older: older.get(name) ?? intact, foreign: foreign.get(name) ?? intact };
    const cases = HARM_NAMES.map((harm) => ({ name, harm, content: HARMS[harm](versions, prng) }));
    return cases.filter(({ content }) => !content?.equals(intact));
  });

/** Either of two intact records could be the right one. */
const mustStop = (name: string, harm: Harm): boolean =>
  harm === "another's copy" && basename(name).startsWith('master');
const namesFile = (name: string) => ({ code: 5, message: new RegExp(`${basename(name)}.*; \\w`) });

/** Asserts that a directory is as good as before. A master does not read `token`. */
function assertRepaired(root: string, what: string, { skipped = 'token' } = {}): void {
  const found = readDirectory(root);
  const text = (name: string): string => found.get(name)?.toString() ?? '';
  assert.deepEqual(readRecord(pathsOf(root)), readRecord(pathsOf(at('intact'))), what);
  for (const [name, content] of own) {
    const leaf = LEAF.exec(name)?.[1];
    if (name === 'token' || name === skipped) continue;
    if (name === 'kubeconfig') {
      const admin = { certificatePem: text('pki/admin.crt'), keyPem: text('pki/admin.key') };
      assert.deepEqual(
        parseYaml(text(name)).value,
        parseYaml(kubeconfig(first.url, text('pki/ca.crt'), admin)).value,
        what,
      );
    } else if (basename(name).startsWith('master')) {
      assert.ok(parseChecked(text(name)) !== undefined && text(name) === text('master.json'), what);
    } else if (leaf === undefined) assert.ok(text(name) === content.toString(), `${what}: ${name} differs`);
    else if (!found.get(name)?.equals(content)) assertUsable(text, { leaf, what });
  }
}

function assertUsable(text: (name: string) => string, { leaf, what }: { leaf: string; what: string }): void {
  const certificate = new X509Certificate(text(`pki/${leaf}.crt`));
  const ca = new X509Certificate(text(leaf.startsWith('store') ? 'pki/store-ca.crt' : 'pki/ca.crt'));
  const signature = sign('sha256', ca.raw, createPrivateKey(text(`pki/${leaf}.key`)));
  assert.ok(certificate.verify(ca.publicKey) && verify('sha256', ca.raw, certificate.publicKey, signature), what);
}

test('the manual lists every file', () => {
  new ScratchMaster(at('intact'), own).reset();
  const page = readFileSync(new URL('../../../../docs/reference/recovery-plan.md', import.meta.url), 'utf8');
  const listed = [...page.matchAll(/^\| (.*?) \|/gm)].flatMap(([, cell = '']) => cell.match(/[\w/.*-]+(?=`)/g) ?? []);
  const patterns = listed.map(
    (name) => new RegExp(`^(?:pki/)?${name.replace('*', '(?:crt|key|pub)').replace('HASH', '[0-9a-f]{16}')}$`),
  );
  assert.deepEqual(
    [...own.keys()].filter((name) => !patterns.some((pattern) => pattern.test(name))),
    [],
  );
});

for (const hasQuorum of [true, false]) {
  test(`a start ${hasQuorum ? 'with' : 'without'} a quorum repairs each file, or names it`, async (t) => {
    const cases = allCases();
    for (const { name, harm, content } of cases) {
      scratch.reset();
      scratch.put(name, content);
      const started = scratch.start(hasQuorum ? kv : withoutQuorum(kv));
      if (mustStop(name, harm)) await assert.rejects(started, namesFile(name));
      else await started.then(() => assertRepaired(scratch.paths.root, `${name}: ${harm}`));
    }
    t.diagnostic(`${cases.length} cases of ${own.size} files`);
  });
}

test('a running master repairs each file, and archives no damaged one meanwhile', async () => {
  scratch.reset();
  const check = await scratch.start(withoutQuorum(kv));
  for (const { name, harm, content } of allCases()) {
    scratch.reset();
    scratch.put(name, content);
    const archived = await readCertificates({ layout: 'master', path: scratch.paths.pki }, nodeHost);
    const text = (path: string): string => Buffer.from(archived.get(path.replace('pki', 'master')) ?? []).toString();
    const [leaf, what] = [LEAF.exec(name)?.[1], `${name}: ${harm}`];
    // An older copy of the settings is intact, and a restore prefers the newer ones in the store.
    if (archived.has(name.replace('pki', 'master')) && what !== 'pki/cluster.json: an older copy') {
      if (leaf === undefined) assert.ok(text(name) === own.get(name)?.toString(), what);
      else assertUsable(text, { leaf, what });
    }
    await check();
    // Its user may be editing the kubeconfig, so that waits for the next start.
    assertRepaired(scratch.paths.root, what, { skipped: name === 'kubeconfig' ? name : 'token' });
  }
});

test('without the spare, as after an upgrade from 0.3.0, a start names each damaged shared file', async () => {
  for (const { name, content } of allCases().filter((each) =>
    SHARED_FILES.some((file) => each.name === `pki/${file}`),
  )) {
    for (const client of [kv, withoutQuorum(kv)]) {
      scratch.reset();
      scratch.put('pki/spare.json', undefined);
      scratch.put(name, content);
      await assert.rejects(scratch.start(client), namesFile(name));
      assert.ok(!existsSync(join(scratch.paths.pki, 'spare.json')));
    }
  }
});

test('a copy of the settings without a checksum never provides a damaged key', async () => {
  const copy = JSON.stringify(parseChecked(own.get('pki/cluster.json')?.toString()));
  for (const client of [kv, withoutQuorum(kv)]) {
    scratch.reset();
    scratch.put(
      'pki/cluster.json',
      Buffer.from(copy.replace(/(?<="secret":")./, (char) => (char === 'b' ? 'c' : 'b'))),
    );
    await scratch.start(client);
    assertRepaired(scratch.paths.root, 'a flipped key');
  }
});

test('a restore rejects a damaged snapshot, and keys that are foreign or replaced', async () => {
  await output(first.keelson('snapshot', 'save', 'after.db', `--data-dir=${first.dataDir}`));
  const restore = (file: string, pki: string, dataDir = at('restored')) =>
    restoreMasterSnapshot(
      at(file),
      { ...restoreSettings(new Map([['data-dir', dataDir]])), pki: at(pki), allowsDataLoss: true },
      nodeHost,
    );
  new ScratchMaster(at('old'), new Map([...older].filter(([name]) => !name.endsWith('pending.json')))).reset();
  await placeAuthorities({ ...nodeHost, pki: at('other') }, () => createAuthorities(Date.now()));
  await assert.rejects(restore('after.db', 'old/pki'), /ca\.crt does not belong to this snapshot/);
  await assert.rejects(restore('before.db', 'other'), /ca\.crt does not belong to this snapshot/);
  const snapshot = readFileSync(at('after.db'));
  const flips = Array.from({ length: 20 }, () =>
    HARMS['one flipped bit']({ own: snapshot, older: snapshot, foreign: snapshot }, prng),
  );
  await assert.rejects(restore('damaged.db', 'm1/pki'), /damaged\.db/);
  for (const content of [Buffer.alloc(0), ...flips]) {
    writeFileSync(at('damaged.db'), content);
    await assert.rejects(restore('damaged.db', 'm1/pki'), /damaged\.db/);
  }
  assert.ok(!existsSync(at('restored')));
  await restore('before.db', 'old/pki', at('with-its-keys'));
  await restore('before.db', 'm1/pki', at('with-later-keys'));
});

test('real masters repair a file or exit with its name, and read all Secrets', async (t) => {
  const all = allCases().flatMap((each) => [true, false].map((hasQuorum) => ({ ...each, hasQuorum })));
  const sample = Array.from({ length: SAMPLE }, (_, i) =>
    prng.pick(all.filter(({ hasQuorum }) => hasQuorum === (i % 2 === 0))),
  );
  for (const [i, { name, harm, content, hasQuorum }] of (process.env['KEELSON_DAMAGE'] === 'all'
    ? all
    : sample
  ).entries()) {
    const what = `${name}: ${harm}, ${hasQuorum ? 'with' : 'without'} a quorum`;
    t.diagnostic(what);
    for (const { server } of hasQuorum ? [first] : [first, second]) await server?.stop('SIGKILL');
    const intact = readDirectory(first.dataDir).get(name);
    putFile(first.dataDir, name, content);
    if (mustStop(name, harm)) {
      const stopped = first.launch();
      await stopped.waitFor(namesFile(name).message, WAIT.timeoutMs);
      assert.equal(await stopped.exited, 5, what);
      putFile(first.dataDir, name, intact);
    }
    const server = first.launch();
    if (!hasQuorum) {
      await eventually('the start', () => server.errors().includes("using the cluster's settings"), WAIT);
      await second.start();
    }
    await first.untilReady();
    await second.untilServing();
    assert.equal(
      (await first.send('POST', SECRETS, { metadata: { name: `s${i}` }, data: { a: 'Yg==' } })).code,
      201,
      what,
    );
    for (const master of [first, second])
      assert.equal((await master.send('GET', SECRETS)).body.items?.length, i + 1, what);
    await soon(what, async () => assertRepaired(first.dataDir, what));
  }
});
