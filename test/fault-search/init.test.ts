import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, it } from 'node:test';
import { COMMAND_SEPARATOR, TEST_FILE } from '../../fault-search/flags.ts';
import { Exploration } from '../../fault-search/init/exploration.ts';
import { chaosInit } from '../../fault-search/init/init.ts';
import type { Outcome } from '../../fault-search/init/probe.ts';
import { guessProgram } from '../../fault-search/init/program.ts';
import { readProject } from '../../fault-search/init/project.ts';
import { patchBetween } from '../../fault-search/init/values.ts';
import { describeVariation, type Variation, variationsOf, varied } from '../../fault-search/init/variations.ts';
import { argumentsOf } from '../../fault-search/pod/container.ts';
import type { Json } from '../../fault-search/state/entry.ts';
import { readTestFile } from '../../fault-search/test-file.ts';

const allOf = (variations: readonly Variation[]): readonly Variation[] =>
  variations.flatMap((one) => [one, ...allOf(one.inner())]);

describe('variations of a sample', () => {
  const [boolean, integer] = [{ type: 'boolean' }, { type: 'integer' }];
  const block = (properties: object, required: readonly string[] = []) => ({ type: 'object', properties, required });
  const quantity = { 'x-kubernetes-int-or-string': true, pattern: '^[0-9]+[GM]i$' };
  for (const [spec, properties, examples, expected] of [
    [{ replicas: 3 }, {}, [], ['{"replicas":5}']],
    [{ size: 2 }, { size: { maximum: 2 } }, [], ['{"size":1}']],
    [{ size: 1 }, { size: { enum: [1, 3] } }, [], ['{"size":3}']],
    [{}, { replicas: integer, port: integer }, [], ['{"replicas":2}', '{"port":8080}']],
    [{}, { a: boolean, b: { ...boolean, default: true } }, [], ['{"b":false}', '{"a":true}', '{"a":false}']],
    [{ mode: 'A' }, { mode: { enum: ['A', 'B', 'C'] } }, [], ['{"mode":"B"}', '{"mode":"C"}']],
    [
      { proxy: { enabled: false, size: 1 } },
      {},
      [],
      ['{"proxy":{"enabled":true}}', '{"proxy":{"enabled":true,"size":2}}', '{"proxy":null}'],
    ],
    [
      {},
      {
        disk: block({ storage: quantity, kind: { enum: ['ssd'] }, wipe: { ...boolean, default: false } }, [
          'storage',
          'kind',
        ]),
      },
      [],
      ['{"disk":{"storage":"1Gi","kind":"ssd"}}', '{"disk":{"storage":"1Gi","kind":"ssd","wipe":true}}'],
    ],
    [{ racks: [{ name: 'a' }] }, {}, [], ['{"racks":[{"name":"a"},{"name":"a2"}]}', '{"racks":null}']],
    [
      {},
      {},
      [{ spec: { tls: { issuer: 'ca' }, ui: false } }],
      ['{"tls":{"issuer":"ca"}}', '{"ui":true}', '{"ui":false}'],
    ],
  ] as const)
    it(`of ${JSON.stringify(spec)} with the fields [${Object.keys(properties)}] are ${expected.join(' ')}`, () => {
      const found = variationsOf({ spec }, { properties: { spec: { properties } } } as Json, examples);
      assert.deepEqual(
        allOf(found).map((one) => JSON.stringify(patchBetween(spec, varied({ spec }, [one])['spec']))),
        expected,
      );
    });

  it('include the fields beside `spec`, but not the status', () => {
    const sample = { kind: 'Copy', metadata: { labels: { a: 'b' } }, to: ['a'], status: { isDone: true } };
    const found = variationsOf(sample, { properties: { prunes: { ...boolean, default: false } } });
    assert.deepEqual(
      found.map((one) => patchBetween(sample, varied(sample, [one]))),
      [{ prunes: true }, { to: null }],
    );
  });
});

describe('the exploration of many switches', () => {
  const names = Array.from({ length: 200 }, (_, i) => `f${i}`);
  const flags = Object.fromEntries(names.map((name) => [name, false]));
  const explorationOf = (spec: Json): Exploration =>
    new Exploration({ object: { spec }, variations: variationsOf({ spec }, undefined) }, 4);
  /** f7 and f150 create the same object, f8 stops the program, f9 is rejected, and f90 makes it clean up. */
  function outcomeOf(members: readonly Variation[]): Outcome {
    const has = (name: string): boolean => members.some(({ path }) => path.includes(name));
    const works = !has('f8') && !has('f9');
    const created = works && (has('f7') || has('f150')) ? ['create services ui'] : [];
    return {
      created,
      changed: created.length > 0 ? ['delete services ui', ...created] : [],
      deleted: works && has('f90') ? ['delete secrets db'] : [],
      lacking: works ? [] : ['create secrets db'],
      grows: created.length > 0,
      isImmutable: false,
      problem: has('f9') ? { type: 'rejected', text: 'denied' } : undefined,
    };
  }

  it('finds each effect once, also behind a switch that hides it, in far fewer runs than there are switches', () => {
    const exploration = explorationOf(flags);
    let runs = 0;
    for (let group = exploration.next(); group !== undefined; group = exploration.next(), runs++)
      exploration.note(group, outcomeOf(group.members));
    const uses = exploration.uses().map(({ variation, mode }) => `${mode} ${variation.path[1]}`);
    assert.deepEqual(uses, ['repeat f7', 'initial f90']);
    assert.deepEqual(
      exploration.dropped.map(({ variation }) => variation.path[1]),
      ['f9'],
    );
    assert.deepEqual([exploration.tried, exploration.unreached], [200, []]);
    assert.ok(runs < 50, `${runs} runs`);
  });

  for (const [hangs, dropped] of [
    [1, 0],
    [2, 1],
  ] as const)
    it(`drops ${dropped} switches with which a step is stuck in ${hangs} tries`, () => {
      const exploration = explorationOf({ cache: false });
      for (let group = exploration.next(), run = 1; group !== undefined; group = exploration.next(), run++)
        exploration.note(group, { ...outcomeOf([]), problem: run <= hangs ? { type: 'stuck', text: '' } : undefined });
      assert.deepEqual([exploration.tried, exploration.dropped.length], [1, dropped]);
    });

  for (const [text, expected] of [
    ['cannot enable both HAProxy and ProxySQL', { proxysql: { enabled: true }, haproxy: { enabled: false } }],
    ['not with SmartUpdate', { proxysql: { enabled: true }, strategy: null }],
  ] as const)
    it(`tries a switch again with the field that is named in "${text}"`, () => {
      const spec = { proxysql: { enabled: false }, haproxy: { enabled: true }, strategy: 'SmartUpdate' };
      const exploration = explorationOf(spec);
      const failure: Outcome = { ...outcomeOf([]), problem: { type: 'failing', text } };
      for (const one of exploration.next()?.members ?? []) exploration.noteUpdate(one, failure);
      exploration.note(exploration.next() ?? assert.fail(), failure);
      const { members } = exploration.next() ?? assert.fail();
      const on = varied({ spec }, members);
      assert.deepEqual(patchBetween(spec, on['spec']), expected);
      assert.deepEqual(varied(on, members, 'original'), { spec });
    });

  it("first tries the authors' values as updates, and those that fail or do nothing again on creation", () => {
    const object = { spec: { ...flags, image: 'db:1', zones: ['a'] } };
    const examples = [
      { image: 'db:3' },
      { image: 'db:2', f7: true, f9: true },
      { image: 'db:2', f90: true, zones: ['b'] },
    ];
    const exploration = new Exploration(
      {
        object,
        variations: variationsOf(
          object,
          undefined,
          examples.map((spec) => ({ spec })),
        ),
      },
      4,
    );
    const updates: Variation[] = [];
    for (let group = exploration.next(); group !== undefined; group = exploration.next()) {
      if (!group.isSequence) {
        assert.deepEqual(patchBetween(object, varied(object, updates)), {
          spec: { image: 'db:2', f7: true, f9: true, f90: true, zones: ['b'] },
        });
        exploration.note(group, outcomeOf(group.members));
        continue;
      }
      for (let [one] = group.members; one !== undefined; one = exploration.nextUpdate()) {
        updates.push(one);
        exploration.noteUpdate(one, { ...outcomeOf([one]), created: [], deleted: [] });
      }
      exploration.endSequence();
    }
    const uses = exploration.uses().map(({ variation, mode }) => `${mode} ${variation.path[1]}`);
    assert.deepEqual(
      [uses, exploration.dropped.length, exploration.tried, exploration.unreached],
      [['repeat f7', 'initial f90'], 1, 203, []],
    );
  });

  it('counts the members of a group without a result as not reached', () => {
    const exploration = explorationOf(flags);
    exploration.next();
    assert.equal(exploration.unreached.length, 200);
  });
});

describe("a container's arguments", () => {
  for (const [command, program, expected] of [
    ['/manager run --a=1 --b', 'bin/manager', 'run --a=1 --b'],
    ['/manager --a 1 --b=2 c --leader-elect', 'bin/manager --a=3 -b 4 --leader-elect=false', 'c'],
    ['node /app/main.js --a', 'node main.js', '--a'],
    ['kopf run -A /src/main.py /src/more.py', 'kopf run src/main.py', '-A /src/more.py'],
    ['/manager --hook /a.sh --b', 'bin/manager --hook b.sh', '--b'],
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
    assert.match(await init(), /untried.*: the program .\/run was not found/);
    const { test } = readTestFile(path, new Map());
    assert.deepEqual(test.program, program);
    assert.deepEqual(test.flags.get('deploy')?.split(COMMAND_SEPARATOR), ['deploy/crd.yaml', 'deploy/deployment.yaml']);
    assert.equal(test.flags.get('env'), 'SAMPLE=deploy/my racks.yaml');
    assert.equal(
      test.flags.get('workload')?.split(COMMAND_SEPARATOR)[3],
      `kubectl patch -f "$SAMPLE" --type merge -p '{"spec":{"racks":[{"size":2}]}}'`,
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
    await assert.rejects(
      chaosInit(project, { program: [], flags: new Map([['sample', 'b']]) }),
      /--sample: b does not/,
    );
    await assert.rejects(chaosInit(project, { program: [], flags: new Map([['deploy', '.']]) }), /helm template/);
    assert.match(
      await chaosInit(project, { program: [], flags: new Map() }),
      /from manifests\/crd.yaml, examples\/deployment.yaml and/,
    );
  });

  it('runs the handlers of a kopf project, and takes the definitions of a chart', async () => {
    const project = join(folder, 'kopf');
    await cp('examples/operator/crd.yaml', join(project, 'charts/db/crds/crd.yaml'));
    await cp('examples/operator/deployment.yaml', join(project, 'charts/db/templates/deployment.yaml'));
    await cp('examples/operator/orders.yaml', join(project, 'examples/orders.yaml'));
    await writeFile(join(project, 'charts/db/Chart.yaml'), 'name: db');
    await writeFile(join(project, 'db.py'), "import kopf\n\n@kopf.on.create('databases')\ndef create(**_): pass\n");
    await writeFile(join(project, 'setup.py'), '');
    assert.deepEqual(await guessProgram(project), ['kopf', 'run', 'db.py']);
    const text = await chaosInit(project, { program: ['./absent'], flags: new Map() });
    assert.match(text, /from charts\/db\/crds\/crd.yaml and examples\/orders.yaml/);
  });

  it('is written from unusual folders, for a package of handlers and a sample that names a node', async () => {
    const project = join(folder, 'unusual');
    await cp('examples/operator/crd.yaml', join(project, 'setup/crd.yaml'));
    for (const [file, text] of Object.entries({
      'test/a.yaml': '{ apiVersion: example.com/v1, kind: Database, metadata: { name: a }, spec: { nodeName: n7 } }',
      'main.py': 'import db',
      'db/__init__.py': 'from . import operator',
      'db/operator.py': "@kopf.on.create('databases')",
    })) {
      await mkdir(dirname(join(project, file)), { recursive: true });
      await writeFile(join(project, file), text);
    }
    assert.deepEqual(await guessProgram(project), ['kopf', 'run', 'main.py']);
    const text = await chaosInit(project, { program: ['./absent'], flags: new Map() });
    assert.match(text, /from setup\/crd.yaml and test\/a.yaml.*\nOnce that is corrected[^\n]*$/s);
    const { test } = readTestFile(join(project, TEST_FILE), new Map());
    assert.match(test.flags.get('workload') ?? '', /^kubectl patch --local .* '{"spec":{"nodeName":"node-2"}}' \|/);
  });

  it("is written from the kustomization's sample, with the values of tests and pages", async () => {
    const project = join(folder, 'authored');
    await cp('examples/operator/crd.yaml', join(project, 'config/crd/crd.yaml'));
    const database = (spec: string): string =>
      `{ apiVersion: example.com/v1, kind: Database, metadata: { name: a }, spec: { ${spec} } }`;
    for (const [file, text] of Object.entries({
      'config/samples/kustomization.yaml': 'resources: [./listed.yaml]',
      'config/samples/listed.yaml': database('image: one, mode: one, zone: one, user: one'),
      'config/samples/small.yaml': database(''),
      'tests/e2e/upgrade/01-install.yaml': database('image: two, user: $USER'),
      'tests/e2e/upgrade/01-assert.yaml': database('zone: two'),
      'README.md': ['```yaml', database('mode: three'), '```'].join('\r\n'),
    })) {
      await mkdir(dirname(join(project, file)), { recursive: true });
      await writeFile(join(project, file), text);
    }
    const [{ file, variations }] = (await readProject(project, { deploy: [], sample: undefined })).samples;
    assert.equal(file.path, 'config/samples/listed.yaml');
    assert.deepEqual(variations.filter(({ isAuthored }) => isAuthored).map(describeVariation), [
      'spec.image=two',
      'spec.mode=three',
    ]);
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
