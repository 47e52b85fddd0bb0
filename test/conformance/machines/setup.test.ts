import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { eventually } from '../../kit/wait.ts';
import { WAIT } from './application.ts';
import type { SystemdMachine } from './machine.ts';
import { MIRROR, startMirror, UNINSTALL } from './mirror.ts';
import { buildLayer, inContainer } from './package.ts';
import { bootMachines } from './rack.ts';
import { Reader } from './reader.ts';

/** `keelson setup` apart from the first cluster's path. The tests build on each other. */

const layer = await buildLayer();
const machines = await bootMachines(['m1', 'n1'], () => layer);
after(() => machines.close());
const [m1, n1] = [machines.get('m1'), machines.get('n1')];

const OFFLINE = 'start/install.md';
/** `first-cluster.test.ts` sets up a master with several API-server processes. */
const FOUND = inContainer('sudo keelson setup master', 'any');
const filesOn = async (machine: SystemdMachine): Promise<readonly string[]> =>
  (
    await machine.type(
      'sudo find /etc /home -type f,l ! -name .kubelet-keep ! -path "*/cache/*" -printf "%p %s %m\\n" | sort',
    )
  ).split('\n');
const empty = await filesOn(m1);
const joinCommand = async (): Promise<string> =>
  inContainer(JSON.parse(await m1.type('sudo keelson setup join-commands -o json')).worker.command);

async function assertRejected(machine: SystemdMachine, command: string, expected: RegExp): Promise<void> {
  const before = await filesOn(machine);
  const { code, stdout, stderr } = await machine.attempt(command);
  assert.match(stdout + stderr, expected);
  assert.equal(code, 2);
  assert.deepEqual(await filesOn(machine), before);
}

test('a dry run and a failed check change nothing', async () => {
  assert.match(await m1.type(`${FOUND} --dry-run`), /write \/etc\/keelson\/config.yaml/);
  await assertRejected(m1, 'keelson setup master', /needs root/);
  await assertRejected(m1, `${FOUND} --cluster-cidr 10.0.0.0/16`, /\[Ranges\]/);
  await assertRejected(m1, `${FOUND} --backup-url file:///missing`, /needs the directory/);
  assert.deepEqual(await filesOn(m1), empty);
});

test('a setup that loses power twice is finished by repeating it', async () => {
  for (const path of ['/var/lib/keelson/master.json', '/etc/kubernetes/pki/ca.crt']) {
    const running = m1.attempt(FOUND);
    await eventually(path, () => m1.read(path), { ...WAIT, everyMs: 10 });
    await m1.powerOff();
    await running;
    await m1.powerOn();
  }
  const printed = await m1.type(FOUND);
  assert.match(printed, /The master m1 is ready/);
  assert.doesNotMatch(printed, /keelson1\.|keelson-worker\./, 'without a terminal, the output may be a log');
  await m1.type('sudo test ! -e /etc/kubernetes/bootstrap-kubelet.conf');
  assert.doesNotMatch(await m1.type('sudo keelson token list'), /never/);
  assert.match(await m1.type('sudo keelson config get node-monitor-grace-period'), /30s +cluster/);
  await assertRejected(m1, `${FOUND} --cluster-cidr 10.200.0.0/16`, /keelson config set/);
});

test('one machine runs the sample application', async () => {
  const sample = '--filename /usr/lib/keelson/docs/start/web.yaml';
  await m1.type(`kubectl apply ${sample}; kubectl rollout status deployment/web; kubectl delete ${sample}`);
});

test('the API server verifies the kubelet, which gets a certificate only for itself', async () => {
  assert.match(await m1.type('sudo keelson config get kubelet-certificate-authority'), /pki\/ca\.crt/);
  assert.match(await m1.type('kubectl get csr'), /kubelet-serving +system:node:m1 .*Approved,Issued/);
  await m1.type('curl -sS --noproxy "*" --cacert /etc/kubernetes/pki/ca.crt https://10.0.0.1:10250/healthz');
  await eventually('health', () => m1.type('sudo keelson status --check'), WAIT);
});

test('missing programs are reported, and installed from a mirror', async () => {
  const mirror = startMirror(machines);
  const [version] = await Promise.all([mirror.addContainerd(), mirror.addKubernetes(), n1.type(UNINSTALL)]);
  const registration = '--node-labels pool=a --node-taints gpu=x:PreferNoSchedule --kubelet-arg max-pods=50';
  const command = `${await joinCommand()} --mirror ${MIRROR} ${registration}`;
  await assertRejected(n1, command.replace(/\w{16} \|/, `${'x'.repeat(16)} |`), /token is wrong/);
  await assertRejected(n1, command, /apt-get install .* kubelet.*containerd is missing, kubelet is missing/s);
  assert.match(await n1.type(`${command} --install --containerd-version ${version}`), /The worker n1 is ready/);
  const { metadata, spec, status } = JSON.parse(await m1.type('kubectl get node n1 -o json'));
  assert.equal(metadata.labels.pool, 'a');
  assert.ok(spec.taints.some(({ key }: { key: string }) => key === 'gpu'));
  assert.equal(status.capacity.pods, '50');
  assert.notEqual(status.allocatable.memory, status.capacity.memory);
  await eventually('the delay of a shutdown', () => n1.type('systemd-inhibit --list | grep kubelet'), WAIT);
});

test('a worker returns from a reboot', async () => {
  await n1.reboot();
  const bootId = (await n1.type('cat /proc/sys/kernel/random/boot_id')).trim();
  const ready = `kubectl get node n1 -o jsonpath={..bootID} | grep ${bootId}; kubectl wait node/n1 --for=condition=Ready`;
  await eventually('the node', () => m1.type(ready), WAIT);
});

test('images are imported, and the add-ons use a mirror', async () => {
  const reader = new Reader(machines, '');
  const image = 'docker.io/library/busybox:1.37';
  await reader.follow(`${OFFLINE}#List the images`);
  await m1.type(`sudo ctr --namespace k8s.io image export images.tar ${image}`);
  await reader.follow(`${OFFLINE}#Import the images`, { only: /import/, names: { n1: 'm1' } });
  await m1.type('rm -f images.tar');
  await reader.follow(`${OFFLINE}#Use a mirror`);
  for (const name of ['daemonset/kube-proxy', 'deployment/coredns']) {
    await eventually(name, () => m1.type(`kubectl -n kube-system get ${name} -o wide | grep mirror.example`), WAIT);
    await m1.type(`kubectl -n kube-system rollout status ${name} --timeout=3m`);
  }
  await m1.type('sudo keelson check --nodes n1');
});

test('an update gives the nodes new credentials, and needs a token only after a lockout', async () => {
  const update = 'sudo keelson setup update --install=false';
  await n1.type('sudo tar -cf old.tar /etc/kubernetes /var/lib/kubelet/pki');
  await m1.type('sudo keelson certs rotate --ca');
  await Promise.all(machines.all.map((machine) => machine.type(update)));
  // It fails if a node has no new certificate.
  await m1.type('sudo keelson certs rotate --ca --finish');
  await n1.type('sudo tar -C / -xf old.tar');
  assert.match((await n1.attempt(update)).stderr, /add --token-file/);
  const [, token] = (await joinCommand()).split(' ');
  await Promise.all([m1.type(update), n1.type(`${update} --token-file -`, token)]);
  for (const machine of machines.all)
    assert.equal(machine.read('/etc/kubernetes/pki/ca.crt'), m1.read('/var/lib/keelson/pki/ca.crt'));
  for (const { name } of machines.all)
    await eventually('the kubelet', () => m1.type(`kubectl get --raw /api/v1/nodes/${name}/proxy/healthz`), WAIT);
});

test('a kubelet that finishes an interrupted join during the next setup stays joined', async () => {
  // Setup stops the kubelet between its inspection and the join, and the file appears at that moment.
  const [file, unit] = ['/etc/kubernetes/kubelet.conf', '/run/systemd/system/kubelet.service.d'];
  await n1.type(`sudo mkdir ${unit}; sudo tee ${unit}/late.conf`, `[Service]\nExecStopPost=-mv /run/late ${file}\n`);
  await n1.type(`sudo systemctl daemon-reload; sudo mv ${file} /run/late`);
  await m1.type('kubectl delete node n1');
  assert.match(await n1.type(await joinCommand()), /The worker n1 is ready/);
  await n1.type('test ! -e /run/late; systemctl is-active kubelet');
});

test('an undo keeps the data, with which the master returns', async () => {
  await m1.type('kubectl create secret generic kept --from-literal=a=b');
  // Like a sandbox that the kubelet has not finished, this container is unknown to kubeadm.
  await m1.type(`sudo ctr --namespace k8s.io run --detach --null-io --runc-binary /usr/libexec/runc-without-limits \\
    docker.io/library/busybox:1.37 unknown httpd -f`);
  await m1.type(
    `kubectl run bare --image busybox:1.37 --overrides '{"spec":{"nodeName":"n1","terminationGracePeriodSeconds":0}}' -- sleep 999`,
  );
  for (const [machine, flag] of [
    [n1, '--allow-data-loss'],
    [m1, '--allow-lockout'],
  ] as const) {
    const { code, stderr } = await machine.attempt('sudo keelson setup undo');
    assert.match(stderr, new RegExp(`Nothing was changed; ${flag} accepts`));
    assert.equal(code, 1);
    await machine.type(`systemctl is-active kubelet; sudo keelson setup undo ${flag}`);
    assert.equal(await machine.type('ps -eo comm | grep -E "keelson|kube|containerd|coredns|httpd" || true'), '');
  }
  assert.deepEqual(await filesOn(m1), empty);
  await m1.type(`${FOUND} --schedulable; kubectl get secret kept; kubectl delete node n1`);
  assert.doesNotMatch(await m1.type('kubectl get node m1 -o jsonpath={.spec.taints}'), /control-plane/);
  assert.match(await n1.type(await joinCommand()), /The worker n1 is ready/);
});
