import assert from 'node:assert/strict';
import { test } from 'node:test';
import { S3_SECRET } from '../../kit/minio.ts';
import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { readManual, stepsOf } from '../doc-steps.ts';
import { testAvailability } from './availability.ts';
import { testBreakages } from './breakages.ts';
import { bootFirstCluster, FIRST } from './first-cluster.ts';
import type { SystemdMachine } from './machine.ts';
import { testMaintenance } from './maintenance.ts';
import { testRecovery } from './recovery.ts';

/** Follows the manual from empty machines through faults, recovery and maintenance, on one set of machines. */

const cluster = await bootFirstCluster();
const { machines, m1, m2, n1, reader, onCluster } = cluster;

test('the page has at most 15 commands for five machines, and no file to edit', () => {
  const steps = stepsOf(readManual(FIRST));
  assert.ok(steps.reduce((count, { host }) => count + (host === 'all' ? 5 : 1), 0) <= 15);
  for (const { command } of steps) assert.doesNotMatch(command, /;|&&|>|\btee\b|\$\(/);
  assert.doesNotMatch(readManual(FIRST), /```(?!console|\n)/);
});

onCluster('its commands lead to an application, with encryption, an archive and balancers', async () => {
  assert.match(await m1.type('kubectl get pods -o jsonpath={..nodeName}'), /^(?:n1 m\d|m\d n1)$/);
  assert.match(await cluster.assertHealthy(), /^Proof: /m);
  const tls = '--cacert store-ca.crt --cert store-client.crt --key store-client.key';
  const range = `sudo env --chdir=/var/lib/keelson/pki curl -fsS ${tls} -d @- https://10.0.0.1:2379/v3/kv/range`;
  const { kvs } = JSON.parse(await m1.type(range, JSON.stringify({ key: btoa('/registry/secrets/default/kept') })));
  assert.match(atob(kvs[0].value), /^k8s:enc:aesgcm:/);
  for (const machine of machines.all)
    assert.match(machine.read('/etc/kubernetes/kubelet.conf'), /server: "?https:\/\/127\.0\.0\.1:7443/);
});

onCluster('no secret is in a journal or in a file that everyone can read', async () => {
  const tokens = [...reader.transcript.matchAll(/echo keelson[\w.-]+\.(\w+)/g)].map(([, secret]) => secret);
  const secrets = [S3_SECRET, m1.read('/etc/keelson/backup.key').trim(), ...tokens];
  const pattern = `${secrets.join('\n')}\nkeelson1.\nkeelson2.\n`;
  const search = `cat > secrets; sudo journalctl --all | grep -Ff secrets || true
    sudo -u nobody grep -rlsFf - /etc /run/keelson* /var/lib/k* /var/log < secrets || true`;
  assert.equal(tokens.length, 2);
  await Promise.all(machines.all.map(async (machine) => assert.equal(await machine.type(search, pattern), '')));
});

onCluster("a worker's token gives no control", async () => {
  const token = /keelson-worker\.\w+\.(\S+)/.exec(reader.transcript)?.[1];
  const codeOf = (request: string) =>
    n1.type(`curl -sk -o /dev/null -w '%{http_code}' --oauth2-bearer ${token} https://127.0.0.1:7443${request}`);
  assert.equal(await codeOf('/api/v1/secrets'), '403');
  assert.equal(await codeOf('/api/v1/namespaces/default/pods -d {}'), '403');
});

onCluster('a repeated setup restarts nothing', async () => {
  const show = 'systemctl show --property=InvocationID keelson-server keelson-balance containerd kubelet';
  const repeat = async (machine: SystemdMachine, role: string): Promise<void> => {
    const before = await machine.type(show);
    await machine.type(`sudo keelson setup ${role}`);
    assert.equal(await machine.type(show), before);
  };
  await Promise.all([repeat(m2, 'master'), repeat(n1, 'worker')]);
});

testBreakages(cluster);
// Without systemd, `degraded-masters`, `backup-masters`, `recovery-pairs` and `automation` run such procedures.
if (IS_RELEASE_RUN) {
  testAvailability(cluster);
  testRecovery(cluster);
  testMaintenance(cluster);
}
