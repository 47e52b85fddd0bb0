import assert from 'node:assert/strict';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { COMMAND_SEPARATOR, TEST_FILE } from '../../../faults/search/flags.ts';
import { chaosInit } from '../../../faults/search/init/init.ts';
import { variationsOf } from '../../../faults/search/init/variations.ts';
import { argumentsOf } from '../../../faults/search/pod/container.ts';
import { readTestFile } from '../../../faults/search/test-file.ts';

describe('variations of a sample', () => {
  const immutable = { 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] };
  for (const [spec, properties, expected] of [
    [{ replicas: 3 }, {}, ['replicas=5,3,5']],
    [{ size: 2 }, { size: { maximum: 2 } }, ['size=1,2']],
    [{ size: 1 }, { size: { enum: [1, 3] } }, ['size=3,1,3']],
    [{}, { replicas: { type: 'integer' }, port: { type: 'integer' } }, ['replicas=2,1,2']],
    [{ replicas: 1, size: '1Gi', paused: false }, { replicas: immutable }, []],
    [
      { proxy: { enabled: false, size: 1 }, ui: { enabled: true } },
      {},
      ['ui.enabled=false,true', 'proxy.enabled=true,false,true'],
    ],
    [{}, { ui: { properties: { enabled: { type: 'boolean' } } } }, ['ui.enabled=true,false,true']],
  ] as const)
    it(`of ${JSON.stringify(spec)} are [${expected.join(' ')}]`, () => {
      const found = variationsOf({ spec }, { properties: { spec: { properties } } });
      assert.deepEqual(
        found.map(({ path, values }) => `${path.slice(1).join('.')}=${values}`),
        expected,
      );
    });
});

describe("a container's arguments", () => {
  for (const [command, program, expected] of [
    ['/manager run --a=1 --b', 'bin/manager', 'run --a=1 --b'],
    ['/manager --a 1 --b=2 c --leader-elect', 'bin/manager --a=3 -b 4 --leader-elect=false', 'c'],
    ['node /app/main.js --a', 'node main.js', '--a'],
    ['/bin/bash -ec start', 'bin/manager', ''],
  ] as const)
    it(`of "${command}" for "${program}"`, () =>
      assert.equal(argumentsOf({ command: command.split(' ') }, program.split(' ')).join(' '), expected));
});

describe('the test file', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-init-'));
  after(() => rm(folder, { recursive: true, force: true }));
  const path = join(folder, TEST_FILE);

  it('is written once, from the manifests and the sample that can be varied', async () => {
    const program = ['./run', '--probe=:{port}', 'no', '1.10'];
    const init = (): Promise<string> => chaosInit(folder, { program, flags: new Map() });
    await assert.rejects(init, /found no CustomResourceDefinition .* --deploy/);
    await cp('examples/operator', join(folder, 'deploy'), { recursive: true });
    const sample =
      '{ apiVersion: example.com/v1, kind: Database, metadata: { name: a }, spec: { racks: [{ size: 1 }] } }';
    await writeFile(join(folder, 'deploy/my racks.yaml'), sample);
    await init();
    const { test } = readTestFile(path, new Map());
    assert.deepEqual(test.program, program);
    assert.deepEqual(test.flags.get('deploy')?.split(COMMAND_SEPARATOR), ['deploy/crd.yaml', 'deploy/deployment.yaml']);
    assert.equal(test.flags.get('env'), 'SAMPLE=deploy/my racks.yaml');
    assert.equal(
      test.flags.get('workload')?.split(COMMAND_SEPARATOR)[3],
      `kubectl patch -f "$SAMPLE" --type json -p '[{"op":"add","path":"/spec/racks/0/size","value":2}]'`,
    );
    await assert.rejects(init, /exists already; --force/);
  });

  it('is written from complete manifests, not from the parts of a kustomization or a chart', async () => {
    const project = join(folder, 'parts');
    await cp('examples/operator/crd.yaml', join(project, 'manifests/crd.yaml'));
    for (const name of ['deployment.yaml', 'orders.yaml'])
      await cp(join('examples/operator', name), join(project, 'examples', name));
    await writeFile(
      join(project, 'manifests/a.yaml'),
      '{ apiVersion: apps/v1, kind: Deployment, metadata: { name: a } }',
    );
    await writeFile(join(project, 'Chart.yaml'), 'name: a');
    await assert.rejects(chaosInit(project, { program: [], flags: new Map([['deploy', '.']]) }), /helm template/);
    assert.match(
      await chaosInit(project, { program: [], flags: new Map() }),
      /from manifests\/crd.yaml, examples\/deployment.yaml and/,
    );
  });

  it('yields to the command line, and may be saved as UTF-16', async () => {
    await writeFile(
      path,
      '\uFEFFworkload: [a]\r\nruns: 3\r\nfaults: [kill, stale]\r\naccept:\r\n- leaked: Secret x\r\n',
      'utf16le',
    );
    const { test, flags } = readTestFile(
      path,
      new Map(Object.entries({ workload: 'b', runs: '1', accept: 'exited: *' })),
    );
    assert.deepEqual(test, { directory: folder, program: [], flags: new Map([['workload', 'b']]) });
    assert.deepEqual(Object.fromEntries(flags), {
      runs: '1',
      faults: 'kill,stale',
      accept: `leaked: Secret x${COMMAND_SEPARATOR}exited: *`,
    });
  });

  for (const [text, message] of [
    ['', /must be one mapping/],
    ['workloads: []', /unknown key "workloads".*workload/],
    ['replicas: [1]', /takes one value/],
    ['replicas: many', /invalid value "many"/],
    ['workload:\n- echo a: b', /quote a text/],
    ['a: [', /line 1/],
  ] as const)
    it(`rejects ${JSON.stringify(text)}`, async () => {
      await writeFile(path, text);
      assert.throws(() => readTestFile(path, new Map()), { name: 'UsageError', message });
    });
});
