import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { checksumIn } from '../../setup/checksum.ts';
import { credentialsIn, formatCredentials, parseCredentials } from '../../setup/credentials.ts';
import { describeStages } from '../../setup/describe.ts';
import { Ledger } from '../../setup/ledger.ts';
import type { Facts, Request, Role } from '../../setup/model.ts';
import { FILES } from '../../setup/places.ts';
import { planSetup } from '../../setup/plan.ts';
import { checkResolver, inspectResolver } from '../../setup/resolver.ts';
import { idOf, isRestored, planRestore } from '../../setup/restore.ts';
import { surveyCluster } from '../../setup/survey.ts';
import { formatSetupToken, parseSetupToken } from '../../setup/token.ts';
import { planUndo } from '../../setup/undo.ts';
import { COMPONENTS } from '../../workloads/components.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { EMPTY_MACHINE, factsAfter, isTask, REQUESTS, requestOf, setupStateOf, stepsOf, TOKENS } from './kit.ts';

for (const [name, request] of Object.entries(REQUESTS)) {
  const empty = setupStateOf(request, EMPTY_MACHINE);
  const steps = stepsOf(planSetup(empty));
  const done = factsAfter(empty, steps);

  test(`setup of ${name} can be repeated or undone after every step, and keeps the backup's key`, () => {
    const withoutKey = ({ hashes }: Facts) => ({ ...hashes, [FILES.backupKey]: FILES.backupKey in hashes });
    for (let count = 0; count <= steps.length; count++) {
      const again = setupStateOf(request, factsAfter(empty, steps.slice(0, count)), 2);
      const plan = planSetup(again);
      const [finished, undone] = [factsAfter(again, stepsOf(plan)), factsAfter(again, stepsOf(planUndo(again.facts)))];
      const taken = [...steps.slice(0, count), ...stepsOf(plan)];
      const key = again.facts.hashes[FILES.backupKey];
      assert.deepEqual(plan.findings, []);
      assert.deepEqual(withoutKey(finished), withoutKey(done));
      assert.equal(taken.filter(isTask('join')).length, 1);
      for (const step of steps) if (step.type === 'task') assert.ok(taken.some(isTask(step.task)), step.task);
      if (key) for (const { hashes } of [finished, undone]) assert.equal(hashes[FILES.backupKey], key);
      for (const path of Object.keys(undone.hashes)) assert.match(path, /backup\.key|default\/keelson-server|token/);
    }
  });

  test(`a second setup of ${name} writes and restarts nothing`, () => {
    assert.doesNotMatch(describeStages(planSetup(setupStateOf(request, done)).stages), /write \/|restart|stop/);
  });

  test(`setup of ${name} prints no secret, and keeps no token`, () => {
    assert.doesNotMatch(describeStages(planSetup(empty).stages), /5ec2e7/);
    assert.ok(!(FILES.token in done.hashes));
  });

  test(`neither setup of ${name} nor its undo changes a foreign or edited file`, () => {
    for (const path of Object.values(FILES))
      for (const before of [EMPTY_MACHINE, done]) {
        const facts = { ...before, hashes: { ...before.hashes, [path]: 'other' } };
        const planned = [planSetup(setupStateOf(request, facts)), planUndo(facts)].flatMap(stepsOf);
        assert.ok(!planned.some((step) => 'path' in step && step.path === path), path);
      }
  });
}

test('a first master that is being rebuilt creates no second cluster', () => {
  const empty = setupStateOf(REQUESTS['the first master'], EMPTY_MACHINE);
  const facts = { ...factsAfter(empty, stepsOf(planSetup(empty))), master: 'starting' } as const;
  assert.doesNotMatch(describeStages(planSetup({ ...empty, facts }).stages), /init/);
});

test('each check finds its problem', () => {
  const old = { versions: { ...EMPTY_MACHINE.versions, containerd: [1, 7, 0] } } as const;
  const own = (config: string) => ({
    hashes: { [FILES.containerd]: 'x' },
    containerd: { ...EMPTY_MACHINE.containerd, config },
  });
  const rows: readonly [Partial<Facts>, Partial<Request>, string][] = [
    [{ lacksModules: true }, {}, 'error Modules'],
    [{ lacksModules: true }, { ignored: ['modules'] }, 'warning Modules'],
    [{ hasUfw: true, activeUnits: ['firewalld'] }, {}, 'warning Firewalld,warning Ufw'],
    [{ versions: { ...EMPTY_MACHINE.versions, runc: [1, 1, 15] } }, {}, 'error ContainerEscape'],
    [{ versions: { ...EMPTY_MACHINE.versions, runc: [1, 3, 2] } }, { installs: true }, ''],
    [{ containerd: { ...EMPTY_MACHINE.containerd, dropIns: 'version = 4' } }, {}, 'error Containerd'],
    [{}, { reservedMib: 4000 }, 'conflict Mem'],
    [{}, { installs: true, versions: { kubelet: '1.37.0' } }, 'conflict KubeletVersion'],
    [{}, { installs: true, versions: { containerd: '1.7.0' } }, 'conflict Containerd'],
    [own("bin_dir = ''\nbin_dirs = ['/usr/lib/cni']\nSystemdCgroup = true"), {}, 'error Containerd'],
    [{ controllers: undefined }, {}, 'error SystemVerification'],
    [{ networks: ['10.0.0.1/8'] }, {}, 'error Ranges'],
    [{ networks: ['10.0.0.12/24'] }, {}, 'conflict Address'],
    [{ busyPorts: [{ port: 2379, unit: 'keelson-server' }] }, {}, 'error Port-2379'],
    [{ isNode: true }, { ignored: ['all'] }, 'conflict Node'],
    [{ hasStaticPods: true }, {}, 'error StaticPods'],
    [{ hashes: { [FILES.config]: 'x' } }, { ignored: ['all'] }, 'conflict File'],
    [{ hashes: { '/root/.kube/config': 'x' } }, {}, 'warning File'],
    [old, {}, 'error Programs'],
    [old, { installs: true }, ''],
    [{ ...old, activeUnits: ['docker'] }, { installs: true }, 'conflict Containerd'],
    [{ programs: [] }, { installs: true }, 'conflict Programs'],
    [{ versions: { ...EMPTY_MACHINE.versions, kubelet: [1, 32, 0] } }, {}, 'error Programs'],
    [{ versions: { ...EMPTY_MACHINE.versions, kubelet: [1, 37, 0] } }, {}, 'error KubeletVersion'],
    [own("bin_dir = ''\nSystemdCgroup = true"), {}, ''],
    [own('SystemdCgroup = false'), {}, 'warning Containerd'],
    [own('disabled_plugins = ["cri"]\nSystemdCgroup = true'), {}, 'error Containerd'],
    [own('bin_dir = "/usr/lib/cni"\nSystemdCgroup = true'), {}, 'error Containerd'],
  ];
  for (const [facts, request, expected] of rows) {
    const { findings } = planSetup(
      setupStateOf({ ...REQUESTS['the first master'], ...request }, { ...EMPTY_MACHINE, ...facts }),
    );
    assert.equal(findings.map(({ level, name }) => `${level} ${name}`).join(), expected, JSON.stringify(facts));
  }
});

test('a bad command line is rejected', async () => {
  const rows: readonly [Role, Record<string, string>, RegExp][] = [
    ['worker', {}, /--join is required/],
    ['master', { join: '10.0.0.1' }, /need each other/],
    ['master', { join: '', 'token-file': 'master' }, /--join/],
    ['master', { join: '10.0.0.1', 'token-file': 'worker' }, /is for a worker/],
    ['worker', { join: '10.0.0.1', 'token-file': 'master' }, /is for a master/],
    ['worker', { join: '10.0.0.1', 'token-file': 'other' }, /is incomplete/],
    ['master', { name: 'My_Host' }, /name of a node/],
    ['master', { set: 'data-dir=/data' }, /chooses this setting/],
    ['master', { set: 'tls-sans=a' }, /unknown setting/],
    ['master', { set: 'audit-policy-file=policy.yaml' }, /absolute/],
    ['master', { mirror: 'https://user:word@mirror.example' }, /without credentials/],
    ['master', { 'runc-version': '1.4.3' }, /needs --install/],
    ['master', { install: 'true', 'runc-version': '1.4' }, /three numbers/],
    ['master', { 'reserved-memory': '512' }, /such as 2Gi/],
    ['master', { 'node-labels': 'node-role.kubernetes.io/worker=' }, /kubectl label/],
    ['master', { 'node-taints': 'a=b' }, /NoSchedule/],
    ['master', { 'kubelet-arg': 'node-ip=10.0.0.9' }, /its own flags/],
  ];
  for (const [role, flags, expected] of rows) await assert.rejects(requestOf(role, flags), expected);
});

test('settings are divided between the machine and the cluster', async () => {
  const request = await requestOf('master', { set: 'tls-san=a,b\nbackup-keep-all=1d', 'emulated-version': '1.35' });
  assert.deepEqual(request.machineSettings, { 'tls-san': 'a,b' });
  assert.deepEqual(request.clusterSettings, { 'backup-keep-all': '1d', 'emulated-version': '1.35' });
});

test('tokens and credentials survive their text forms', () => {
  for (const token of Object.values(TOKENS)) assert.deepEqual(parseSetupToken(`${formatSetupToken(token)}\r\n`), token);
  const variables = parseCredentials('# keys\r\nexport AWS_A="x y"\r\nAWS_B=a+/=$#b HTTPS_PROXY=\'p\'');
  assert.deepEqual(variables, { AWS_A: 'x y', AWS_B: 'a+/=$#b', HTTPS_PROXY: 'p' });
  assert.deepEqual(credentialsIn(formatCredentials(variables)), variables);
  for (const text of ['', 'AWS_A=1 5ec2e7', 'AWS_A=1 NODE_OPTIONS=x', "AWS_A=it's"])
    assert.throws(() => parseCredentials(text), /only variables/);
});

test('the ledger changes only files with the contents that it wrote', async (t) => {
  const folder = await temporaryFolder();
  t.after(folder.remove);
  const at = (name: string): string => join(folder.path, name);
  const write = (name: string, text: string) => new Ledger(at('record')).write({ path: at(name), text, mode: 0o600 });
  await write('file', 'one');
  await write('file', 'two');
  assert.equal(statSync(at('file')).mode & 0o777, 0o600);
  writeFileSync(at('file'), 'edited');
  symlinkSync(at('absent'), at('link'));
  for (const name of ['file', 'link']) await assert.rejects(write(name, 'three'), /another program/);
  await assert.rejects(new Ledger(at('record')).remove(at('file')), /another program/);
  assert.equal(readFileSync(at('file'), 'utf8'), 'edited');
  assert.throws(() => new Ledger(at('file')), /damaged/);
});

const ARCHIVE = { restore: 'latest', 'backup-url': 's3://b/p', 'backup-key-file': '/key', 'pause-controllers': 'true' };
const SNAPSHOT = { 'restore-snapshot': '/backup.db', pki: '/pki' };

test('a restore continues its own earlier run, and rejects any other data', async () => {
  const [store, starting, member] = (['none', 'starting', 'member'] as const).map((master) => ({
    master,
    hasStore: true,
  }));
  const rows: readonly [Record<string, string>, Partial<Facts> | undefined, isOwn: boolean, RegExp][] = [
    [ARCHIVE, {}, false, /:\n {2}keelson server --restore=latest .*--pause-controllers=true .*--exit-when-ready$/],
    [ARCHIVE, store, false, /keelson server --restore/],
    [ARCHIVE, starting, true, /keelson server --restore/],
    [ARCHIVE, starting, false, /^Data$/],
    [ARCHIVE, member, false, /^Data$/],
    [ARCHIVE, member, true, /^restored$/],
    [ARCHIVE, { memoryBytes: 2 ** 30 }, false, /^Mem$/],
    [SNAPSHOT, {}, false, /keelson snapshot restore .backup.db --pki=.pki\n {2}keelson server --init/],
    [
      { ...SNAPSHOT, 'allow-data-loss': 'true', 'allow-rerun': 'true', 'allow-deleted-tokens': 'true' },
      {},
      false,
      /--pki=.pki --allow-data-loss\n {2}keelson server .*--allow-rerun=true --allow-deleted-tokens=true/,
    ],
    [SNAPSHOT, store, true, /:\n {2}keelson server --init/],
    [SNAPSHOT, store, false, /^Data$/],
  ];
  for (const [flags, found, isOwn, expected] of rows) {
    const request = await requestOf('master', flags);
    const restore = request.restore ?? assert.fail();
    const facts = {
      ...EMPTY_MACHINE,
      ...found,
      record: { ...EMPTY_MACHINE.record, restoring: isOwn ? idOf(restore) : 'other' },
    };
    const { findings, stages } = planRestore(restore, setupStateOf(request, facts));
    const planned = findings.map(({ name }) => name).join() || describeStages(stages);
    assert.match(isRestored(restore, facts) ? 'restored' : planned, expected);
  }
});

test('a repeated restore first says that nothing may remain to do, if the master has started', async () => {
  const request = await requestOf('master', ARCHIVE);
  const textOn = (master: Facts['master']): string => {
    const state = setupStateOf(request, { ...EMPTY_MACHINE, master, hasStore: true });
    return planRestore(request.restore ?? assert.fail(), state).findings[0]?.text ?? '';
  };
  assert.match(textOn('member'), /^if this machine was just restored, nothing remains to do .*set its data aside/);
  assert.match(textOn('starting'), /^\S+ has data; if the cluster is lost/);
});

test('a restore from a mistyped prefix reports that no archive is there', async (t) => {
  const listing = '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>';
  const s3 = createServer((_, response) => response.end(listing)).listen(0, '127.0.0.1');
  t.after(() => s3.close());
  await once(s3, 'listening');
  const credentials = {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(s3.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'secret',
  };
  const request = { ...(await requestOf('master', { ...ARCHIVE, 'backup-url': 's3://backups/prd' })), credentials };
  await assert.rejects(surveyCluster(request, EMPTY_MACHINE, assert.fail), /there is no archive at this URL/);
});

test('a flag of a restore is never ignored', async () => {
  const rows: readonly [Record<string, string>, RegExp][] = [
    [{ restore: 'latest' }, /needs --backup-url/],
    [{ 'pause-controllers': 'true' }, /needs --restore or --restore-snapshot/],
    [{ 'restore-snapshot': '/backup.db' }, /needs --pki/],
    [{ ...ARCHIVE, ...SNAPSHOT }, /cannot be used together/],
    [{ ...ARCHIVE, join: '10.0.0.2', 'token-file': 'master' }, /cannot be used together/],
    [{ ...SNAPSHOT, 'backup-url': 's3://b/p' }, /config set/],
  ];
  for (const [flags, expected] of rows) await assert.rejects(requestOf('master', flags), expected);
});

test("a node's files fit its programs, and yield to the user's settings", () => {
  const withContainerd = (containerd: Facts['versions']['containerd'], dropIns = '') => ({
    versions: { ...EMPTY_MACHINE.versions, containerd },
    containerd: { ...EMPTY_MACHINE.containerd, dropIns },
  });
  const rows: readonly [Partial<Facts>, RegExp, isExpected: boolean][] = [
    [withContainerd([1, 7, 0]), /version = 2.*grpc\.v1\.cri".registry/s, true],
    [withContainerd([2, 1, 0]), /version = 3.*cri\.v1\.images".registry/s, true],
    [withContainerd([2, 1, 0], 'version = 2'), /version = 2/, true],
    [withContainerd([2, 3, 0], 'version = 2'), /version = 4/, true],
    [withContainerd([2, 3, 0], '[plugins.cri.registry.mirrors."docker.io"]'), /config_path/, false],
    [{}, /proxy\.env \(secret/, true],
    [{ containerd: { ...EMPTY_MACHINE.containerd, hasProxy: true } }, /proxy\.env \(secret/, false],
    [{}, /MemoryMin=1786M.*systemReserved: \{memory: 1786Mi\}/s, true],
    [{ memoryBytes: 2 ** 30 }, /memory: 512Mi/, true],
    [{ kubeletSettings: 'kubeReserved:\n  memory: 1Gi' }, /systemReserved/, false],
    [{ kubeletSettings: 'shutdownGracePeriod: 0s\nshutdownGracePeriodCriticalPods: 0s' }, /Period: 30s/, true],
    [{ kubeletSettings: 'shutdownGracePeriodByPodPriority:\n- priority: 0' }, /shutdownGracePeriod/, false],
    [{ podInterfaces: ['cni0'] }, /ip link delete cni0/, true],
  ];
  for (const [facts, pattern, isExpected] of rows) {
    const { stages } = planSetup(setupStateOf(REQUESTS['the first master'], { ...EMPTY_MACHINE, ...facts }));
    assert.equal(pattern.test(describeStages(stages)), isExpected, `${pattern} with ${JSON.stringify(facts)}`);
  }
});

test("a checksum is found in a release's signed list", () => {
  const list = `-----BEGIN PGP SIGNED MESSAGE-----\n\n${'a'.repeat(64)}  runc.amd64\r\n${'b'.repeat(64)} *runc.arm64\n`;
  const found = ['runc.amd64', 'runc.arm64', 'runc'].map((file) => checksumIn(list, file)?.[0]);
  assert.deepEqual(found, ['a', 'b', undefined]);
});

test('the manual has the version of every component', () => {
  const rows = readFileSync('docs/reference/setup.md', 'utf8').split('\n');
  const programs = Object.entries(COMPONENTS.programs).map(([name, { version }]) => [name, version]);
  const images = Object.values(COMPONENTS.images).map(({ repository, tag }) => [
    repository,
    ...(typeof tag === 'string' ? [tag] : Object.values(tag)),
  ]);
  for (const words of [...programs, ...images])
    assert.ok(
      rows.some((row) => words.every((word) => row.includes(word))),
      words.join(),
    );
});

test("a name server on loopback gets a warning if it is in the kubelet's file", async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const path = join(folder.path, 'resolv.conf');
  const kubeletSettings = `resolvConf: /missing\nresolvConf: "${path}"\n# resolvConf: /other`;
  const rows = [
    ['nameserver 10.0.0.2\nnameserver 127.0.0.53 # stub', 1],
    ['nameserver ::1', 1],
    ['# nameserver 127.0.0.1\nnameserver ::1234\nnameserver 10.127.0.1', 0],
  ] as const;
  for (const [text, count] of rows) {
    writeFileSync(path, text);
    const resolver = inspectResolver(REQUESTS['a worker'], { kubeletSettings, activeUnits: [] });
    assert.equal(checkResolver({ ...EMPTY_MACHINE, resolver }).length, count, text);
  }
});
