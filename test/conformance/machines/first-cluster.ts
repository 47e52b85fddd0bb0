import assert from 'node:assert/strict';
import { after, type TestContext, test } from 'node:test';
import { API_SERVER_PROCESSES } from '../../kit/installation.ts';
import { variants } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import { readManual, type Step, stepsOf } from '../doc-steps.ts';
import { WAIT } from './application.ts';
import type { MachineName } from './files.ts';
import { buildLayer, buildPackage, hasFixedProcesses } from './package.ts';
import { bootMachines } from './rack.ts';
import { Reader } from './reader.ts';
import { startS3 } from './s3.ts';

export const FIRST = 'start/first-cluster.md';
const NAMES: readonly MachineName[] = ['m1', 'm2', 'm3', 'n1'];

export type FirstCluster = Awaited<ReturnType<typeof bootFirstCluster>>;

/** Boots four machines. The first test on them sets up the manual's first cluster, so `--name` can select any test. */
export async function bootFirstCluster() {
  const layer = await buildLayer();
  // On the others, apt finds the package installed.
  const blank = variants(NAMES);
  const machines = await bootMachines(NAMES, (name) => (blank.includes(name) ? undefined : layer));
  after(() => machines.close());
  const [m1, m2, m3, n1] = [machines.get('m1'), machines.get('m2'), machines.get('m3'), machines.get('n1')];
  const [credentials, deb] = await Promise.all([startS3(machines), buildPackage(machines)]);
  const reader = new Reader(machines, credentials);
  let state: 'blank' | 'running' | 'broken' = 'blank';

  /** Adds a test that needs a working cluster, and leaves one if it passes. */
  function onCluster(name: string, work: (t: TestContext) => Promise<void>): void {
    test(name, async (t) => {
      assert.notEqual(state, 'broken', 'an earlier test has left no working cluster');
      const isEmpty = state === 'blank';
      state = 'broken';
      if (isEmpty) await setUp();
      await work(t);
      state = 'running';
    });
  }

  /** Adds a test after which the cluster is healthy, has its data, and replaces the application's Pods. */
  function procedure(name: string, work: () => Promise<void>): void {
    onCluster(name, async () => {
      await work();
      // The rollout comes first, because it gives the cluster time to settle without the costly polls of the status.
      await eventually('the API', () => m3.type('kubectl rollout restart deployment/web'), WAIT);
      await eventually('the rollout', () => reader.follow(FIRST, { only: /rollout status/ }).then(() => true), WAIT);
      await assertHealthy();
      await reader.follow(FIRST, { only: /wget/ });
    });
  }

  /** Returns the output of `keelson status`. */
  async function assertHealthy(): Promise<string> {
    const { length } = reader.transcript;
    await reader.follow(FIRST, { only: /keelson status/ });
    const status = reader.transcript.slice(length);
    assert.match(status, /^3 of 3 members/);
    const read = () => m2.type('kubectl get secret kept -o jsonpath={.data.a}');
    assert.equal(await eventually('the Secret', read, WAIT), btoa('b'));
    for (const master of [m1, m2, m3].filter(({ name }) => hasFixedProcesses(name)))
      assert.equal(Number(await master.type('sudo pgrep -cf "^keelson: apiserver"')), API_SERVER_PROCESSES);
    return status;
  }

  async function setUp(): Promise<void> {
    await Promise.all(machines.all.map((machine) => machine.type(`ln -s ${deb} .`)));
    const steps = stepsOf(readManual(FIRST));
    const joins = steps.filter(({ command }) => command.includes('--join'));
    for (const step of steps) {
      // All join at once, so the worker knows only the first master.
      if (step === joins[0]) await Promise.all(joins.map(join));
      else if (!joins.includes(step)) await reader.type(step);
    }
    await m1.type('kubectl create secret generic kept --from-literal=a=b');
  }

  function join(step: Step): Promise<void> {
    const printed = reader.transcript.replace(/(keelson[\w-]+)\.\S+/g, '$1.3e6b…');
    assert.ok(printed.includes(`  ${step.command}\n`), `setup did not print ${step.command}`);
    return reader.type(step);
  }

  return { machines, m1, m2, m3, n1, credentials, layer, reader, onCluster, procedure, assertHealthy };
}
