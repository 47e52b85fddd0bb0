import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { RECORD_FILE } from '../../../setup/places.ts';
import { clientAt } from '../../kit/cluster.ts';
import { releaseTest } from '../../kit/release-test.ts';
import { IS_RELEASE_RUN, variants } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import { Application, WAIT } from './application.ts';
import { type Argo, startArgo } from './argo.ts';
import { ALL_MASTERS_READY, SERVICE_FAULTS } from './faults.ts';
import { CONTAINERD_DROP_IN, containerdDropIn } from './files.ts';
import { reportGaps } from './gaps.ts';
import { MIRROR, startMirror, UNINSTALL } from './mirror.ts';
import { buildLayer, buildPackage, inContainer } from './package.ts';
import { bootMachines } from './rack.ts';
import { Reader } from './reader.ts';

/**
 * `keelson setup update` on machines that the previous release has set up, under an application. The tests build
 * on each other.
 */

const previous = await buildLayer('previous');
const machines = await bootMachines(['m1', 'm2', 'm3', 'n1'], () => previous);
after(() => machines.close());
const [m1, m2, m3, n1] = [machines.get('m1'), machines.get('m2'), machines.get('m3'), machines.get('n1')];
const mirror = startMirror(machines);
const application = new Application(machines.all);
const [deb] = await Promise.all([buildPackage(machines), setUpOldCluster()]);
const [containerd, runc] = await Promise.all([mirror.addContainerd(), mirror.addRunc(), mirror.addKubernetes()]);
/** It costs as much as a master, so it runs only before a release. */
let argo: Argo | undefined;

const UPDATE = 'sudo keelson setup update';
const VERSIONS = `--containerd-version ${containerd} --runc-version ${runc}`;
const STARTS = 'systemctl show --property=InvocationID keelson-server keelson-balance containerd kubelet';
const PODS = 'kubectl get pods -l app=web -o jsonpath={..metadata.uid}{..restartCount}';
const NODE = 'kubectl get node n1 -o wide --no-headers';
const PROXY = 'kubectl -n kube-system get daemonset kube-proxy -o wide';

test('a master installs a package only while the others are up', async () => {
  await m3.type('sudo systemctl stop keelson-server');
  const before = await m2.type(STARTS);
  const refused = await m2.attempt(`${UPDATE} --package ${deb} --timeout 1s`);
  assert.match(refused.stderr, /the master m3, which is not ready/);
  assert.equal(refused.code, 1);
  assert.equal(await m2.type(STARTS), before);
  await m3.type('sudo systemctl start keelson-server');
});

test('the application starts on the old cluster', async () => {
  await m1.type('kubectl apply -f -', readFileSync('docs/start/web.yaml', 'utf8'));
  [argo] = await Promise.all([IS_RELEASE_RUN ? startArgo(machines, [m1, m2, m3]) : undefined, application.start(m1)]);
  await argo?.deliver('old');
});

test('the masters get the new package, and keep their Pods', async (t) => {
  const before = await m1.type(PODS);
  assert.match(await m1.type(PROXY), /v1\.34\.0/);
  const reader = new Reader(machines, '');
  const gaps = await application.measure(async () => {
    for (const master of [m1, m2, m3]) {
      // Both packages may have the same version number.
      await master.type(`ln -s ${deb} keelson.deb; sudo rm /usr/lib/keelson/README.md`);
      await reader.follow('operating/upgrading.md#Update each machine', { names: { m1: master.name } });
      await master.type('test -e /usr/lib/keelson/README.md; test ! -e /usr/local/lib/keelson-update');
      await master.type('test -z "$(sudo find /proc/[0-9]*/exe -lname "*keelson*deleted*" 2>/dev/null)"');
    }
  });
  reportGaps(t, gaps, 'upgrade');
  assert.match(reader.transcript, /The master m1 is ready/);
  assert.equal(await m1.type(PODS), before);
  assert.doesNotMatch(await m1.type(PROXY), /v1\.34\.0/);
  assert.match((await m1.attempt('sudo keelson status')).stdout, /\bn1\b.*setup update/s);
});

releaseTest('Argo CD delivers after the update, and while a master is cut from its peers', async (t) => {
  const running = argo ?? assert.fail('Argo CD has not started');
  t.after(() => running.stop());
  await running.deliver('new');
  await SERVICE_FAULTS['is cut from its peers'](m1, () => running.deliver('cut'));
  await eventually('all masters', () => n1.type(ALL_MASTERS_READY), WAIT);
});

test('the worker installs the new package', async () => {
  await n1.type(`sudo dpkg --install ${deb}`);
  assert.match(await m1.type(NODE), / Ready .* v1\.33\./);
});

releaseTest('a bad download and a disruption budget leave the worker in service', async () => {
  const limit = (count: number) => m1.type(`kubectl patch pdb web -p '{"spec":{"maxUnavailable":${count}}}'`);
  await limit(0);
  const before = await m1.type(PODS);
  const failures = [
    [`${VERSIONS}@sha256:${'0'.repeat(64)}`, /has the checksum/],
    [`${VERSIONS} --timeout 3s`, /the eviction of default\/web-.*budget web/],
  ] as const;
  for (const [flags, expected] of failures) {
    assert.match((await n1.attempt(`${UPDATE} ${flags}`)).stderr, expected);
    assert.match(await m1.type(NODE), / Ready .* v1\.33\..*containerd:\/\/1\.6/);
  }
  await m1.type(`kubectl create job work --image busybox:1.37 --dry-run=client -o json -- sleep 999 |
    jq '.spec.template.spec += {nodeName: "n1", terminationGracePeriodSeconds: 0, volumes: [{name: "a", emptyDir: {}}]}' |
    kubectl create -f -; kubectl wait --for=create pod -l job-name=work`);
  assert.match(
    (await n1.attempt(`${UPDATE} ${VERSIONS}`)).stderr,
    /emptyDir volumes: default\/work-.*--allow-data-loss/,
  );
  await m1.type('kubectl delete job work --cascade=foreground');
  const interrupt = `${UPDATE} ${VERSIONS} > log & until grep -q 'the eviction of' log; do sleep 1; done
    sudo kill $(pgrep -P $!); wait $!`;
  assert.match((await n1.attempt(interrupt)).stderr, /the drain was interrupted/);
  assert.match(await m1.type(NODE), / Ready /);
  assert.equal(await m1.type(PODS), before);
  await limit(1);
});

test('the worker is drained, and gets a new kubelet, containerd and runc', async (t) => {
  const gaps = await application.measure(async () => {
    assert.match(
      await n1.type(`${UPDATE} ${VERSIONS}`),
      /Draining the node.*The worker n1 is ready.*n1 is up to date/s,
    );
  });
  reportGaps(t, gaps, 'upgrade');
  assert.match(await m1.type(NODE), / Ready .* v1\.34\..*containerd:\/\/2\./);
  assert.ok((await n1.type('sudo runc --version')).includes(runc));
  assert.equal(await n1.type('apt-mark showhold'), 'kubeadm\nkubectl\nkubelet\n');
  await m1.type('kubectl delete daemonset client; sudo keelson check --nodes n1');
});

releaseTest('the advice of the status turns the verification of kubelets on, and their logs keep working', async () => {
  const before = await m1.attempt('sudo keelson status --check');
  assert.match(before.stdout, /do not verify the kubelets.*m1, m2, run sudo keelson setup update --install=false/s);
  assert.equal(before.code, 1);
  await Promise.all([m1, m2].map((master) => master.type(`${UPDATE} --install=false`)));
  const advice = async () =>
    /have their certificates, so run (sudo .*) \(/.exec((await m1.attempt('sudo keelson status')).stdout)?.[1];
  await m1.type(await eventually('the last step', advice, WAIT));
  for (const { name } of machines.all)
    await eventually('the kubelet', () => m1.type(`kubectl get --raw /api/v1/nodes/${name}/proxy/healthz`), WAIT);
  assert.doesNotMatch(await eventually('health', () => m1.type('sudo keelson status --check'), WAIT), /setup update/);
});

releaseTest("a second update restarts nothing, and keeps the user's cordon", async () => {
  await m1.type('kubectl cordon n1');
  const before = await n1.type(STARTS);
  assert.match(await n1.type(`${UPDATE} --package ${deb}`), /cordoned before/);
  assert.equal(await n1.type(STARTS), before);
});

/**
 * The worker gets the kubelet 1.33 and containerd 1.6 from the mirror, and has Debian's runc 1.1. kube-proxy has the
 * first patch of its release.
 *
 * The old release skips its checks of the nodes. The updates check the worker and the first master, and before a release
 * all masters.
 */
async function setUpOldCluster(): Promise<void> {
  const unchecked = (command: string): string => inContainer(command, 'any').replace(',Swap', '$&,Check');
  await copyFile(clientAt('node/usr/sbin/runc'), join(machines.shared, 'runc'));
  const [printed, oldContainerd] = await Promise.all([
    m1.type(unchecked('sudo keelson setup master')),
    mirror.addContainerd('node'),
    mirror.addKubernetes('old-kubelet'),
    n1.type(`sudo tee ${CONTAINERD_DROP_IN}; ${UNINSTALL}; sudo cp /srv/runc /usr/sbin/`, containerdDropIn(2)),
  ]);
  await m1.type('kubectl -n kube-system set image daemonset/kube-proxy kube-proxy=registry.k8s.io/kube-proxy:v1.34.0');
  const [master = '', worker] = (printed.match(/echo keelson.*/g) ?? []).map(unchecked);
  // The mirror has no runc yet, so the old one stays.
  const install = `--install --mirror ${MIRROR} --containerd-version ${oldContainerd}`;
  await Promise.all([m2.type(master), m3.type(master), n1.type(`${worker} ${install}`)]);
  const forget = `record=$(sudo jq 'walk(if type == "array" then . - ["check"] else . end)' ${RECORD_FILE})
    printf '%s\\n' "$record" | sudo tee ${RECORD_FILE}`;
  await Promise.all([n1, ...variants([m1, m2, m3])].map((machine) => machine.type(forget)));
}
