import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { eventually } from '../../kit/process.ts';
import { readManual, type Step, stepsOf } from '../doc-steps.ts';
import { S3_SECRET } from '../minio.ts';
import { Application, assertGaps, WAIT } from './application.ts';
import { MACHINE_FAULTS, SERVICE_FAULTS } from './faults.ts';
import type { SystemdMachine } from './machine.ts';
import { buildPackage } from './package.ts';
import { bootMachines } from './rack.ts';
import { Reader } from './reader.ts';
import { startS3 } from './s3.ts';

/** Follows the manual's page, and judges the cluster by its application. The tests build on each other. */

const IS_SHORT = process.env['KEELSON_TEST_SHORT'] === 'true';
/** The short form looks for gaps that last as long as their fault, and must also pass on a busy machine. */
const BOUND_SECONDS = IS_SHORT ? { service: 20, machine: 90 } : { service: 5, machine: 60 };

const steps = stepsOf(readManual('start/first-cluster.md'));
const machines = await bootMachines(['m1', 'm2', 'm3', 'n1']);
after(() => machines.close());
const [m1, n1] = [machines.get('m1'), machines.get('n1')];
const application = new Application(machines.all);
const [credentials, deb] = await Promise.all([startS3(machines), buildPackage(machines)]);
const reader = new Reader(machines, credentials);
let isRunning = false;

test('the page has at most 15 commands for five machines, and no file to edit', () => {
  assert.ok(steps.reduce((count, { host }) => count + (host === 'all' ? 5 : 1), 0) <= 15);
  for (const { command } of steps) assert.doesNotMatch(command, /;|&&|>|\btee\b|\$\(/);
  assert.doesNotMatch(readManual('start/first-cluster.md'), /```(?!console|\n)/);
});

test('its commands lead from blank machines to an application', async () => {
  await Promise.all(machines.all.map((machine) => machine.type(`ln -s ${deb} .`)));
  const joins = steps.filter(({ command }) => command.includes('--join'));
  for (const step of steps) {
    // All join at once, so the worker knows only the first master.
    if (step === joins[0]) await Promise.all(joins.map(join));
    else if (!joins.includes(step)) await reader.type(step);
  }
  assert.equal(await m1.type('kubectl get pods -o jsonpath={..nodeName}'), 'n1 n1');
  await application.start(m1);
  isRunning = true;
});

test('no secret is in a journal or in a file that everyone can read', async () => {
  const tokens = [...reader.transcript.matchAll(/echo keelson[\w.-]+\.(\w+)/g)].map(([, secret]) => secret);
  const secrets = [S3_SECRET, m1.read('/etc/keelson/backup.key').trim(), ...tokens];
  const pattern = `${secrets.join('\n')}\nkeelson1.\nkeelson2.\n`;
  const search = `cat > secrets; sudo journalctl --all | grep -Ff secrets || true
    sudo -u nobody grep -rlsFf - /etc /run/keelson* /var/lib/k* /var/log < secrets || true`;
  assert.equal(tokens.length, 2);
  for (const machine of machines.all) assert.equal(await machine.type(search, pattern), '');
});

test("a worker's token gives no control", async () => {
  const token = /keelson-worker\.\w+\.(\S+)/.exec(reader.transcript)?.[1];
  const codeOf = (request: string) =>
    n1.type(`curl -sk -o /dev/null -w '%{http_code}' --oauth2-bearer ${token} https://127.0.0.1:7443${request}`);
  assert.equal(await codeOf('/api/v1/secrets'), '403');
  assert.equal(await codeOf('/api/v1/namespaces/default/pods -d {}'), '403');
});

test('a repeated setup restarts nothing', async () => {
  const show = 'systemctl show --property=InvocationID keelson-server keelson-balance containerd kubelet';
  for (const [machine, role] of [
    [machines.get('m2'), 'master'],
    [n1, 'worker'],
  ] as const) {
    const before = await machine.type(show);
    await machine.type(`sudo keelson setup ${role}`);
    assert.equal(await machine.type(show), before);
  }
});

for (const machine of IS_SHORT ? [m1] : machines.all) {
  const chosen = <T>(faults: Record<string, T>) => Object.entries(faults).slice(0, IS_SHORT ? 1 : undefined);
  for (const [name, fault] of machine === n1 ? [] : chosen(SERVICE_FAULTS))
    judge(`the master's service on ${machine.name} ${name}`, () =>
      fault(machine, () => application.roll().then(() => application.settle())),
    );
  const untilRemoved = () => application.roll().then(() => application.awaitRemoval(machine));
  for (const [name, fault] of chosen(MACHINE_FAULTS))
    judge(`${machine.name} ${name}`, () => fault(machine, untilRemoved), machine);
  if (!IS_SHORT) judge(`${machine.name} reboots`, () => application.roll().then(() => machine.reboot()), machine);
}

/** Measures from before a fault until the cluster has recovered. */
function judge(what: string, fault: () => Promise<void>, lost?: SystemdMachine): void {
  test(`the application continues while ${what}`, async (t) => {
    assert.ok(isRunning, 'an earlier test has left no working cluster');
    isRunning = false;
    const gaps = await application.measure(async () => {
      await fault();
      await eventually(
        'all masters',
        () => n1.type('curl -fsSk --fail-early -m 5 https://10.0.0.[1-3]:6443/readyz'),
        WAIT,
      );
      await application.settle();
    }, lost);
    isRunning = true;
    assertGaps(t, gaps, BOUND_SECONDS[lost === undefined ? 'service' : 'machine']);
  });
}

function join(step: Step): Promise<void> {
  const printed = reader.transcript.replace(/(keelson[\w-]+)\.\S+/g, '$1.3e6b…');
  assert.ok(printed.includes(`  ${step.command}\n`), `setup did not print ${step.command}`);
  return reader.type(step);
}
