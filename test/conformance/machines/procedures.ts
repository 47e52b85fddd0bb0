import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { eventually } from '../../kit/process.ts';
import { WAIT } from './application.ts';
import { buildPackage } from './package.ts';
import { bootMachines } from './rack.ts';
import { Reader } from './reader.ts';
import { startS3 } from './s3.ts';

const FIRST = 'start/first-cluster.md';

/** Boots four machines, and adds a test that sets up the manual's first cluster. `procedure` adds the following ones. */
export async function onFirstCluster() {
  const machines = await bootMachines(['m1', 'm2', 'm3', 'n1']);
  after(() => machines.close());
  const [m1, m2, m3] = [machines.get('m1'), machines.get('m2'), machines.get('m3')];
  const [credentials, deb] = await Promise.all([startS3(machines), buildPackage(machines)]);
  const reader = new Reader(machines, credentials);
  let isRunning = true;

  /** After each procedure, the cluster is healthy, has its data, and replaces the application's Pods. */
  function procedure(name: string, work: () => Promise<void>): void {
    test(name, async () => {
      assert.ok(isRunning, 'an earlier test has left no working cluster');
      isRunning = false;
      await work();
      await reader.follow(FIRST, { only: /keelson status/ });
      assert.match(await m2.type('sudo keelson status'), /^3 of 3 members/);
      const read = () => m2.type('kubectl get secret kept -o jsonpath={.data.a}');
      assert.equal(await eventually('the Secret', read, WAIT), btoa('b'));
      await m3.type('kubectl rollout restart deployment/web');
      await reader.follow(FIRST, { only: /rollout status|wget/ });
      isRunning = true;
    });
  }

  procedure('the first cluster is set up', async () => {
    await Promise.all(machines.all.map((machine) => machine.type(`ln -s ${deb} .`)));
    await reader.follow(FIRST);
    await m1.type('kubectl create secret generic kept --from-literal=a=b');
  });

  return { machines, m1, m2, m3, credentials, deb, reader, procedure };
}
