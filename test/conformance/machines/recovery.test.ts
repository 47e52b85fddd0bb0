import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { eventually } from '../../kit/process.ts';
import { WAIT } from './application.ts';
import type { SystemdMachine } from './machine.ts';
import { buildPackage } from './package.ts';
import { bootMachines } from './rack.ts';
import { Reader } from './reader.ts';
import { startS3 } from './s3.ts';

/** The manual's pages on recovery and maintenance, on its first cluster. The tests build on each other. */

const FIRST = 'start/first-cluster.md';
const RECOVERY = 'backup/recovery.md';
const ROTATION = 'operating/certificates.md#Replacing the CAs and the service-account key';

const machines = await bootMachines(['m1', 'm2', 'm3', 'n1']);
after(() => machines.close());
const [m1, m2, m3] = [machines.get('m1'), machines.get('m2'), machines.get('m3')];
const [credentials, deb] = await Promise.all([startS3(machines), buildPackage(machines)]);
const reader = new Reader(machines, credentials);
let isRunning = true;

procedure('the first cluster is set up', async () => {
  await Promise.all(machines.all.map((machine) => machine.type(`ln -s ${deb} .`)));
  await reader.follow(FIRST);
  await m1.type('kubectl create secret generic kept --from-literal=a=b');
});

procedure('two masters are lost, and blank machines join the survivor', async () => {
  await Promise.all([m2, m3].map(reinstall));
  await reader.follow(`${RECOVERY}#A majority is lost`);
  for (const machine of [m2, m3]) await join(machine);
});

procedure('a master is rebuilt, and another is replaced', async () => {
  await reader.follow(`${RECOVERY}#A disk is damaged`);
  await reinstall(m3);
  await reader.follow(`${RECOVERY}#A master is lost`);
  await join(m3);
});

procedure('the CAs are replaced only when all kubelets have new credentials', async () => {
  await reader.follow(ROTATION, { only: /--ca$/ });
  assert.match(
    (await m1.attempt('script -qec "sudo keelson certs rotate --ca --finish" /dev/null')).stdout,
    /locked out: m1, m2, m3, n1\./,
  );
  for (const { name } of machines.all)
    await reader.follow('operating/certificates.md#New credentials for a node', { names: { n1: name } });
  for (const { name } of [m1, m2, m3]) await reader.follow(ROTATION, { only: /setup/, names: { m1: name } });
  await reader.follow(ROTATION, { only: /kubectl|--finish/ });
});

procedure('the archive is restored on a blank machine, and the old masters join it', async () => {
  const key = m1.read('/etc/keelson/backup.key');
  await Promise.all([reinstall(m1), setAside(m2), setAside(m3)]);
  await m1.type('umask 077; cat > backup.key', key);
  await m1.type('umask 077; cat > s3.env', credentials.replaceAll(' ', '\n'));
  await reader.follow(`${RECOVERY}#From the archive`);
  for (const machine of [m2, m3]) await join(machine);
});

procedure('a snapshot is restored on an old master', async () => {
  await reader.follow('backup/snapshots.md#Save');
  await Promise.all([m1, m2, m3].map(setAside));
  await reader.follow(`${RECOVERY}#From a snapshot`);
  for (const machine of [m2, m3]) await join(machine);
});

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

async function reinstall(machine: SystemdMachine): Promise<void> {
  await machine.powerOff();
  await machine.erase();
  await machine.powerOn();
  await machine.type(`sudo apt-get install --yes ${deb}`);
}

function setAside({ name }: SystemdMachine): Promise<void> {
  return reader.follow(`${RECOVERY}#Set old data aside`, { names: { m3: name } });
}

function join({ name }: SystemdMachine): Promise<void> {
  return reader.follow(`${RECOVERY}#Join a master`, { names: { m3: name } });
}
