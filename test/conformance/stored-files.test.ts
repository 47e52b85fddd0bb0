import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from '../../embed/index.ts';
import { readReplay as readRunReplay } from '../../fault-search/replay-file.ts';
import { readReplay as readTestReplay } from '../../fault-search/suite/replay-file.ts';
import { openLearnFile } from '../../server/balance/learn-file.ts';
import { Ledger } from '../../setup/ledger.ts';
import type { Facts, Plan } from '../../setup/model.ts';
import { FILES } from '../../setup/places.ts';
import { planSetup } from '../../setup/plan.ts';
import { planUndo } from '../../setup/undo.ts';
import { planKeelson } from '../../setup/update/plan.ts';
import { readUpdate } from '../../setup/update/request.ts';
import { client, temporaryFolder } from '../kit/cluster.ts';
import { output, run } from '../kit/process.ts';
import { LATEST_RELEASE } from '../kit/releases.ts';
import { EMPTY_MACHINE, isTask, requestOf, setupStateOf, stepsOf } from '../setup/kit.ts';
import { runIsolated } from './master-directories/fixture.ts';
import { FIXTURES, type Kind, unpack } from './stored-files/fixture.ts';
import { RUN_REPLAY, TEST_REPLAY } from './stored-files/replays.ts';

const CHECKS: Readonly<Record<Kind, (folder: string) => Promise<void>>> = {
  members: (folder) => runIsolated(join(import.meta.dirname, 'stored-files/open-members.js'), [folder]),

  async replays(folder) {
    const { test: definition, faults } = readRunReplay(join(folder, 'run.json'));
    assert.deepEqual({ program: definition.program, flags: definition.flags, faults }, RUN_REPLAY);
    assert.deepEqual(readTestReplay(join(folder, 'test.json')), TEST_REPLAY);
  },

  async machine(folder) {
    await checkUnfinishedSetup(factsOf(join(folder, 'setup-unfinished.json')));
    await checkFinishedSetup(factsOf(join(folder, 'setup-finished.json')));
    const { known } = await openLearnFile(join(folder, 'servers.json'), assert.fail);
    assert.deepEqual(known, ['https://10.0.0.1:6443']);
    await checkFork(join(folder, 'saved.fork'));
  },
};

const names = readdirSync(FIXTURES);
for (const [kind, check] of Object.entries(CHECKS))
  for (const name of new Set([`${kind}-${LATEST_RELEASE}.tar.br`, ...names.filter((each) => each.startsWith(kind))]))
    test(`the files in ${name} open`, async (t) => {
      const folder = await temporaryFolder();
      t.after(folder.remove);
      await unpack(name, folder.path);
      await check(folder.path);
    });

/** Returns a machine whose files are as its record has them. */
function factsOf(path: string): Facts {
  const { record } = new Ledger(path);
  const hashes = Object.fromEntries(Object.entries(record.files).map(([file, all]) => [file, all.at(-1) ?? '']));
  return { ...EMPTY_MACHINE, record, hashes };
}

async function checkUnfinishedSetup(facts: Facts): Promise<void> {
  assert.equal(facts.record.setup?.isComplete, false);
  const plan = planSetup(setupStateOf(await requestOf('master', { set: 'apiserver-workers=2' }), facts));
  assert.deepEqual(obstaclesOf(plan), []);
  assert.ok(stepsOf(plan).some(isTask('annotate')));
}

async function checkFinishedSetup(facts: Facts): Promise<void> {
  const { choices, cluster, isComplete } = facts.record.setup ?? assert.fail('no setup is recorded');
  const request = await readUpdate(new Map(), choices, async () => '');
  assert.deepEqual(
    [isComplete, request.role, request.name, request.machineSettings['apiserver-workers'], cluster.address],
    [true, 'master', 'm1', '2', '10.0.0.1'],
  );
  const stale = {
    'keelson-server': undefined,
    'keelson-balance': undefined,
    containerd: undefined,
    kubelet: undefined,
  };
  const state = { ...setupStateOf(request, facts), cluster };
  assert.deepEqual(planKeelson(state, { stale, installation: [], move: undefined }).findings, []);
  const removed = stepsOf(planUndo(facts)).flatMap((step) => (step.type === 'remove' ? step.path : []));
  for (const path of [FILES.config, FILES.balancer, FILES.sysctl]) assert.ok(removed.includes(path), path);
}

function obstaclesOf({ findings }: Plan): readonly string[] {
  return findings.filter(({ level }) => level !== 'warning').map(({ text }) => text);
}

async function checkFork(fork: string): Promise<void> {
  const cluster = await startCluster({ fork });
  try {
    const get = ['get', 'configmap/kept', 'node/m1', '-o', 'jsonpath={..data.text} {.items[1].metadata.name}'];
    assert.equal(await output(run(client('KUBECTL'), [`--kubeconfig=${cluster.kubeconfig}`, ...get])), 'old m1');
  } finally {
    await cluster.stop();
  }
}
