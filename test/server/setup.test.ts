import assert from 'node:assert/strict';
import { readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { credentialsIn, formatCredentials, parseCredentials } from '../../server/setup/credentials.ts';
import { describeStages } from '../../server/setup/describe.ts';
import { Ledger } from '../../server/setup/ledger.ts';
import type { Facts, Plan, Request, Role, Situation, Step } from '../../server/setup/model.ts';
import { FILES } from '../../server/setup/places.ts';
import { planSetup } from '../../server/setup/plan.ts';
import { readRequest } from '../../server/setup/request.ts';
import { idOf, isRestored, planRestore } from '../../server/setup/restore.ts';
import { hashOf } from '../../server/setup/steps.ts';
import { formatSetupToken, parseSetupToken, type SetupToken } from '../../server/setup/token.ts';
import { planUndo } from '../../server/setup/undo.ts';
import { temporaryFolder } from '../kit/cluster.ts';

const caHash = 'c'.repeat(64);
const TOKENS = {
  master: { role: 'master', caHash, id: '0123abcd', secret: '5ec2e7'.padEnd(32, '0'), sealed: 'a+/=' },
  worker: { role: 'worker', caHash, id: 'abc123', secret: '5ec2e7'.padEnd(16, 'z') },
} satisfies Record<Role, SetupToken>;
const BLANK: Facts = {
  record: { formatVersion: 1, files: {} },
  hashes: {},
  architecture: 'amd64',
  programs: ['apt-get', 'runc', 'iptables', 'kubectl'],
  versions: { containerd: [2, 1], kubelet: [1, 36], kubeadm: [1, 36] },
  containerd: { path: '/usr/bin/containerd', config: 'SystemdCgroup = true' },
  units: { 'keelson-server': '/lib', 'keelson-balance': '/lib', containerd: '/lib', kubelet: '/lib' },
  activeUnits: [],
  missingModules: [],
  controllers: ['cpu', 'cpuset', 'memory', 'pids'],
  hasSwap: false,
  memoryBytes: 2 ** 32,
  networks: ['10.0.0.1/24'],
  busyPorts: [],
  hasServiceUser: true,
  hasCniPrograms: true,
  hasStaticPods: false,
  isNode: false,
  master: 'none',
  hasStore: false,
  administrator: { owner: '0:0', kubeconfig: '/root/.kube/config' },
};

/** The name of a token file is the role of its token. */
const requestOf = (role: Role, flags: Record<string, string>): Promise<Request> =>
  readRequest(role, new Map(Object.entries(flags)), {
    earlier: undefined,
    defaultName: 'm1',
    read: async (path) => (path in TOKENS ? formatSetupToken(TOKENS[path as Role]) : 'AWS_SECRET_ACCESS_KEY=5ec2e7'),
  });

const REQUESTS = {
  'the first master': await requestOf('master', { 'backup-url': 's3://b/p', 'backup-credentials-file': '-' }),
  'another master': await requestOf('master', { join: '10.0.0.2', 'token-file': 'master' }),
  'a worker': await requestOf('worker', { join: '10.0.0.2', 'token-file': 'worker' }),
};

const situationOf = (request: Request, facts: Facts, run = 1): Situation => ({
  request,
  facts,
  credentials: request.credentials,
  fresh: { token: `5ec2e7-token-${run}`, backupKey: `5ec2e7-key-${run}` },
  cluster: {
    release: '1.36',
    address: '10.0.0.1',
    apiUrls: ['https://10.0.0.2:6443'],
    ranges: ['10.244.0.0/16'],
    caHash: request.join && caHash,
  },
});
const stepsOf = ({ stages }: Plan): readonly Step[] => stages.flatMap(({ steps }) => steps);
const isTask = (name: string) => (step: Step) => step.type === 'task' && step.task === name;

/** Returns the machine after some steps. */
function factsAfter({ facts, request, cluster }: Situation, steps: readonly Step[]): Facts {
  const hashes = { ...facts.hashes };
  for (const step of steps) {
    if (step.type === 'write') hashes[step.path] = hashOf(step.text);
    if (step.type === 'remove') delete hashes[step.path];
  }
  const files = Object.fromEntries(Object.entries(hashes).map(([path, hash]) => [path, [hash]]));
  const setup = { choices: request, cluster, hadContainerd: false, isComplete: steps.some(isTask('await-node')) };
  const isStarted = steps.some((step) => step.type === 'run' && step.argv.join(' ').endsWith('start keelson-server'));
  const [master, isNode] = [isStarted ? ('member' as const) : facts.master, facts.isNode || steps.some(isTask('join'))];
  return { ...facts, hashes, master, isNode, record: { formatVersion: 1, files, setup } };
}

for (const [name, request] of Object.entries(REQUESTS)) {
  const blank = situationOf(request, BLANK);
  const steps = stepsOf(planSetup(blank));
  const done = factsAfter(blank, steps);

  test(`setup of ${name} can be repeated or undone after every step, and keeps the backup's key`, () => {
    const withoutKey = ({ hashes }: Facts) => ({ ...hashes, [FILES.backupKey]: FILES.backupKey in hashes });
    for (let count = 0; count <= steps.length; count++) {
      const again = situationOf(request, factsAfter(blank, steps.slice(0, count)), 2);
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
    assert.doesNotMatch(describeStages(planSetup(situationOf(request, done)).stages), /write \/|restart|stop/);
  });

  test(`setup of ${name} prints no secret, and keeps no token`, () => {
    assert.doesNotMatch(describeStages(planSetup(blank).stages), /5ec2e7/);
    assert.ok(!(FILES.token in done.hashes));
  });

  test(`neither setup of ${name} nor its undo changes a foreign or edited file`, () => {
    for (const path of Object.values(FILES))
      for (const before of [BLANK, done]) {
        const facts = { ...before, hashes: { ...before.hashes, [path]: 'other' } };
        const planned = [planSetup(situationOf(request, facts)), planUndo(facts)].flatMap(stepsOf);
        assert.ok(!planned.some((step) => 'path' in step && step.path === path), path);
      }
  });
}

test('a first master that is being rebuilt creates no second cluster', () => {
  const blank = situationOf(REQUESTS['the first master'], BLANK);
  const facts = { ...factsAfter(blank, stepsOf(planSetup(blank))), master: 'starting' } as const;
  assert.doesNotMatch(describeStages(planSetup({ ...blank, facts }).stages), /init/);
});

test('each check finds its problem', () => {
  const old = { versions: { ...BLANK.versions, containerd: [1, 7] } } as const;
  const own = (config: string) => ({ hashes: { [FILES.containerd]: 'x' }, containerd: { path: '', config } });
  const rows: readonly [Partial<Facts>, Partial<Request>, string][] = [
    [{ hasSwap: true }, {}, 'error Swap'],
    [{ hasSwap: true }, { ignored: ['swap'] }, 'warning Swap'],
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
    [{ versions: { ...BLANK.versions, kubelet: [1, 32] } }, {}, 'error Programs'],
    [{ versions: { ...BLANK.versions, kubelet: [1, 37] } }, {}, 'error KubeletVersion'],
    [own("bin_dir = ''\nSystemdCgroup = true"), {}, ''],
    [own('SystemdCgroup = false'), {}, 'warning Containerd'],
    [own('disabled_plugins = ["cri"]\nSystemdCgroup = true'), {}, 'error Containerd'],
    [own('bin_dir = "/usr/lib/cni"\nSystemdCgroup = true'), {}, 'error Containerd'],
  ];
  for (const [facts, request, expected] of rows) {
    const { findings } = planSetup(
      situationOf({ ...REQUESTS['the first master'], ...request }, { ...BLANK, ...facts }),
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
    [ARCHIVE, { hasSwap: true }, false, /^Swap$/],
    [SNAPSHOT, {}, false, /keelson snapshot restore .backup.db --pki=.pki\n {2}keelson server --init/],
    [SNAPSHOT, store, true, /:\n {2}keelson server --init/],
    [SNAPSHOT, store, false, /^Data$/],
  ];
  for (const [flags, found, isOwn, expected] of rows) {
    const request = await requestOf('master', flags);
    const restore = request.restore ?? assert.fail();
    const facts = { ...BLANK, ...found, record: { ...BLANK.record, restoring: isOwn ? idOf(restore) : 'other' } };
    const { findings, stages } = planRestore(restore, situationOf(request, facts));
    const planned = findings.map(({ name }) => name).join() || describeStages(stages);
    assert.match(isRestored(restore, facts) ? 'restored' : planned, expected);
  }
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
