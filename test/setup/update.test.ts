import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VERSION } from '../../base/version.ts';
import { createRequest } from '../../pki/certificate.ts';
import { parseCertificateRequest } from '../../pki/certificate-request.ts';
import { describeStages } from '../../setup/describe.ts';
import { wantedVersionOf } from '../../setup/missing-packages.ts';
import {
  type Facts,
  INSTALLABLE,
  type Installable,
  type Part,
  type Plan,
  type Request,
  type Step,
} from '../../setup/model.ts';
import { FILES } from '../../setup/places.ts';
import { planSetup } from '../../setup/plan.ts';
import { hashOf, run } from '../../setup/steps.ts';
import { decideMove, withAddresses } from '../../setup/update/move.ts';
import { describeVersions } from '../../setup/update/package.ts';
import { askMaster } from '../../setup/update/pause.ts';
import { planKeelson, planNode, type Stale } from '../../setup/update/plan.ts';
import { readPackageFlag, readUpdate } from '../../setup/update/request.ts';
import { EMPTY_MACHINE, factsAfter, REQUESTS, setupStateOf, stepsOf } from './kit.ts';

const CURRENT: Stale = {
  'keelson-server': undefined,
  'keelson-balance': undefined,
  containerd: undefined,
  kubelet: undefined,
};
const NOTHING = { stale: CURRENT, installation: [], move: undefined };
const INSTALLATIONS = { containerd: /tar -C/, runc: /mv \S+runc/, kubelet: /apt-mark hold/ };
const textOf = ({ stages }: Plan): string => describeStages(stages);

/** Returns an update of a machine on which setup has installed all programs. */
async function updateOf(setup: Request, flags: Record<string, string> = {}, outdated: readonly Installable[] = []) {
  const versions = { ...EMPTY_MACHINE.versions };
  const bare = {
    ...EMPTY_MACHINE,
    programs: ['apt-get'],
    versions: { ...versions, containerd: undefined, kubelet: undefined },
  };
  const first = setupStateOf({ ...setup, installs: true }, bare);
  for (const name of INSTALLABLE) if (!outdated.includes(name)) versions[name] = wantedVersionOf(name, first);
  const facts: Facts = { ...factsAfter(first, stepsOf(planSetup(first))), programs: EMPTY_MACHINE.programs, versions };
  const earlier = facts.record.setup?.choices ?? assert.fail();
  const request = await readUpdate(new Map(Object.entries(flags)), earlier, async () => '');
  return { ...first, facts, request };
}

for (const [name, setup] of Object.entries(REQUESTS)) {
  test(`an update of ${name} downloads, drains and replaces exactly the outdated programs, in that order`, async () => {
    for (let subset = 0; subset < 2 ** INSTALLABLE.length; subset++) {
      const outdated = INSTALLABLE.filter((_, i) => subset & (1 << i));
      const state = await updateOf(setup, {}, outdated);
      const plan = planNode(state, { stale: CURRENT, mayDrain: true });
      const [before = '', after = ''] = textOf(plan).split('Draining the node');
      assert.deepEqual(plan.findings, []);
      assert.equal(after !== '', outdated.length > 0);
      assert.doesNotMatch(before, /restart|write \//);
      assert.doesNotMatch(after, /curl -/);
      assert.deepEqual(
        INSTALLABLE.filter((each) => INSTALLATIONS[each].test(after)),
        outdated,
      );
      for (const unit of ['containerd', 'kubelet'] as const)
        assert.equal(after.includes(`restart ${unit}`), outdated.includes(unit));
      assert.doesNotMatch(textOf(planKeelson(state, NOTHING)), /restart|write \//);
      const repeated = planSetup({ ...state, request: { ...state.request, update: undefined } });
      assert.doesNotMatch(textOf(repeated), /Installing/);
    }
  });

  test(`an update of ${name} replaces no edited file, and continues`, async () => {
    const state = await updateOf(setup, {}, INSTALLABLE);
    for (const path of Object.values(FILES)) {
      const edited = {
        ...state,
        facts: { ...state.facts, hashes: { ...state.facts.hashes, [path]: 'x' } },
      };
      const moves = [undefined, { nodeIp: '10.0.0.1' }].map((move) => planKeelson(edited, { ...NOTHING, move }));
      for (const plan of [...moves, planNode(edited, { stale: CURRENT, mayDrain: true })]) {
        assert.ok(!stepsOf(plan).some((step) => step.type === 'write' && step.path === path), path);
        assert.ok(
          plan.findings.every(({ level }) => level === 'warning'),
          path,
        );
      }
    }
  });
}

test('an interrupted update is finished, and only a new program needs a drain', async () => {
  const state = await updateOf(REQUESTS['another master']);
  for (const unit of Object.keys(CURRENT))
    for (const change of ['program', 'file']) {
      const stale = { ...CURRENT, [unit]: change };
      const text = [planKeelson(state, { ...NOTHING, stale }), planNode(state, { stale, mayDrain: true })]
        .map(textOf)
        .join('\n');
      assert.deepEqual(text.match(/(?<=restart )\S+/g), [unit]);
      assert.equal(text.includes('Draining'), change === 'program' && !unit.startsWith('keelson'));
    }
});

/** A master during an update of everything. `done` has the commands that have finished since they were last needed. */
class UpdatedMaster {
  readonly done = new Set<string>();
  readonly unfinished = new Set<Part>();
  #state: Awaited<ReturnType<typeof updateOf>>;
  #stale = CURRENT;
  #hasPackage = false;

  constructor(state: Awaited<ReturnType<typeof updateOf>>) {
    this.#state = state;
  }

  plan(): readonly Step[] {
    const { facts } = this.#state;
    const setup = { ...(facts.record.setup ?? assert.fail()), unfinished: [...this.unfinished] };
    const state = { ...this.#state, facts: { ...facts, record: { ...facts.record, setup } } };
    const installation = this.#hasPackage && !this.unfinished.has('package') ? [] : [run('unpack'), run('configure')];
    const stale = this.#stale;
    return [
      ...stepsOf(planKeelson(state, { stale, installation, move: undefined })),
      ...stepsOf(planNode(state, { stale, mayDrain: true })),
    ];
  }

  /** A step that is killed has changed the files, but has not finished. */
  take(step: Step, { isKilled = false } = {}): void {
    if (step.type === 'begin') this.unfinished.add(step.part);
    if (step.type === 'end' && !isKilled) this.unfinished.delete(step.part);
    if (step.type === 'write') {
      this.#state = { ...this.#state, facts: factsAfter(this.#state, [step]) };
      if (step.path === FILES.config) this.done.delete('systemctl restart keelson-server');
    }
    if (step.type !== 'run') return;
    const command = step.argv.join(' ').replace(/^(apt-get install) (?!.*--download-only).* kubelet .*/, '$1');
    if (command === 'unpack') this.#hasPackage = true;
    if (command === 'apt-get install') {
      const { facts } = this.#state;
      const versions = { ...facts.versions, kubelet: wantedVersionOf('kubelet', this.#state) };
      this.#state = { ...this.#state, facts: { ...facts, versions } };
      this.#stale = { ...this.#stale, kubelet: 'program' };
    }
    if (isKilled) return;
    this.done.add(command);
    if (command === 'systemctl restart kubelet') this.restartKubelet();
  }

  restartKubelet(): void {
    this.#stale = CURRENT;
  }
}

test('an update that is killed at any step is finished by repeating it, even if the kubelet has restarted', async () => {
  const current = await updateOf(REQUESTS['another master'], {}, ['kubelet']);
  const [hashes, { record }] = [{ ...current.facts.hashes, [FILES.config]: hashOf('old') }, current.facts];
  const files = { ...record.files, [FILES.config]: [hashOf('old')] };
  const state = { ...current, facts: { ...current.facts, hashes, record: { ...record, files } } };
  const steps = new UpdatedMaster(state).plan();
  const needed = [
    'configure',
    'systemctl restart keelson-server',
    'systemctl restart keelson-balance',
    'apt-get install',
    'kubeadm upgrade node',
    'systemctl restart kubelet',
  ];
  for (const [count, killed] of steps.entries())
    for (const restarts of [false, true]) {
      const master = new UpdatedMaster(state);
      for (const step of steps.slice(0, count)) master.take(step);
      master.take(killed, { isKilled: true });
      if (restarts) master.restartKubelet();
      for (const step of master.plan()) master.take(step);
      const missing = [...needed.filter((command) => !master.done.has(command)), ...master.unfinished];
      assert.deepEqual(missing, [], `after step ${count}`);
      assert.doesNotMatch(describeStages([{ title: '', steps: master.plan() }]), /restart|install|evict/);
    }
});

test('no node is drained while the controllers are paused', async () => {
  for (const setup of Object.values(REQUESTS))
    for (const outdated of [[], ...INSTALLABLE.map((name) => [name])])
      for (const mayDrain of [true, false]) {
        const plan = planNode(await updateOf(setup, { 'ignore-preflight-errors': 'all' }, outdated), {
          stale: CURRENT,
          mayDrain,
          isPaused: true,
        });
        assert.deepEqual(
          plan.findings.map(({ name, level }) => `${name} ${level}`),
          textOf(plan).includes('evict') ? ['Paused conflict'] : [],
        );
      }
});

test('flags choose an older version, or keep the programs', async () => {
  const rows: readonly [Record<string, string>, RegExp][] = [
    [{ 'kubelet-version': 'v1.35.2' }, /--allow-downgrades 'kubelet=1\.35\.2-\*'/],
    [{ 'runc-version': `1.3.7@sha256:${'a'.repeat(64)}` }, /v1\.3\.7\/runc\.amd64\n.* with a{64}/],
    [{ install: 'false' }, /^Updating the node/],
  ];
  for (const [flags, expected] of rows) {
    const state = await updateOf(REQUESTS['a worker'], flags, INSTALLABLE);
    assert.match(textOf(planNode(state, { stale: CURRENT, mayDrain: true })), expected);
  }
  assert.throws(() => readPackageFlag(new Map([['package', 'keelson.tgz']])), /must end in/);
});

test('a machine moves only to an address that it has', async () => {
  const move = async (setup: Request, flags: Record<string, string>): Promise<string> => {
    const { cluster, request, facts } = await updateOf(setup, flags);
    const { address, apiUrls } = withAddresses(cluster, request, { ...facts, networks: ['10.1.0.1/24'] });
    return `${address} ${apiUrls}`;
  };
  const master = REQUESTS['another master'];
  assert.equal(
    await move(master, { masters: '10.1.0.2,10.1.0.1' }),
    '10.1.0.1 https://10.1.0.2:6443,https://10.1.0.1:6443',
  );
  assert.equal(await move(master, { 'advertise-address': '10.1.0.1' }), '10.1.0.1 https://10.0.0.2:6443');
  await assert.rejects(move(master, {}), /set --advertise-address/);
  await assert.rejects(move(master, { 'advertise-address': '10.1.0.1', masters: '10.1.0.2' }), /including this one/);
  await assert.rejects(move(REQUESTS['a worker'], { masters: '10.1.0.1' }), /set --advertise-address/);
});

test("the request for a kubelet's certificate is valid", () => {
  const parsed = parseCertificateRequest(Buffer.from(createRequest({ commonName: 'system:node:n1' }).requestPem));
  assert.equal('subject' in parsed ? parsed.subject.commonName : parsed.problem, 'system:node:n1');
});

test('a move begins with new addresses, and continues where an earlier run has stopped', () => {
  const { cluster } = setupStateOf(REQUESTS['the first master'], EMPTY_MACHINE);
  const moved = { ...cluster, apiUrls: ['https://192.0.2.9:6443'] };
  for (const [move, addressed, phase] of [
    [undefined, cluster, 'none'],
    [undefined, moved, 'files'],
    ['files', cluster, 'files'],
    ['pods', cluster, 'pods'],
    ['pods', moved, 'files'],
  ] as const)
    assert.equal(decideMove({ cluster, move }, addressed).phase, phase);
});

test('a worker concludes that the controllers run only from a report that says so', async () => {
  const ask = (status: number, body?: object) => askMaster({ send: async () => ({ status, body }) });
  for (const isPaused of [true, false]) assert.equal(await ask(200, { isPaused }), isPaused);
  for (const status of [401, 403, 404, 503]) await assert.rejects(ask(status), new RegExp(`status ${status}`));
});

test('a dry run names the installed version, and the package that it would install', () => {
  const deb = { path: '/srv/keelson.deb', format: 'deb' } as const;
  const rows = [
    [undefined, [], 'Without --package, it stays.'],
    [deb, [], '/srv/keelson.deb has the same files, and would not be installed.'],
    [deb, [run('apt-get')], `Keelson ${VERSION} would be installed from /srv/keelson.deb.`],
  ] as const;
  for (const [file, installation, expected] of rows)
    assert.equal(describeVersions('0.1.0', { file, installation }), `Keelson 0.1.0 is installed. ${expected}`);
});
