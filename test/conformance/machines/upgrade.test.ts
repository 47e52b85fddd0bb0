import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { eventually } from '../../kit/wait.ts';
import { Application, WAIT } from './application.ts';
import { CONTAINERD_DROP_IN, containerdDropIn } from './files.ts';
import { reportGaps } from './gaps.ts';
import { buildPackage } from './package.ts';
import { bootMachines } from './rack.ts';

/**
 * A master and a worker that were set up by hand with 0.4.0 get this package and its add-ons, under an application.
 * `update.test.ts` upgrades three masters. The tests build on each other.
 */

// The master is a node too.
const machines = await bootMachines(['m1', 'n1']);
after(() => machines.close());
const [m1, n1] = [machines.get('m1'), machines.get('n1')];
const server = `https://${m1.address}:6443`;
const application = new Application(machines.all);
const [deb] = await Promise.all([buildPackage(machines), setUpOldCluster()]);

const DNS_NODES = 'kubectl -n kube-system get endpoints kube-dns -o jsonpath={..addresses..nodeName}';
const PROXY_ADDRESSES = `kubectl -n kube-system get pods -l k8s-app=kube-proxy -o json |
  jq -r '.items[].spec.containers[0].env | from_entries | .KUBERNETES_SERVICE_HOST + ":" + .KUBERNETES_SERVICE_PORT'`;

test('the application continues during the upgrade, and completes a rollout', async (t) => {
  await m1.type('kubectl apply -f -', readFileSync('docs/start/web.yaml', 'utf8'));
  await application.start(m1);
  const ofMaster = await application.measure(async () => {
    await application.roll();
    await m1.type(`sudo systemctl stop keelson-server; sudo dpkg --install ${deb}
      sudo systemctl start keelson-server; sudo systemctl restart keelson-balance`);
  });
  const ofWorker = await application.measure(async () => {
    await n1.type(`sudo dpkg --install ${deb}; sudo systemctl restart keelson-balance`);
    await application.settle();
  });
  // The bounds need further masters: while the only one restarts, no node learns of the Pods that the rollout deletes.
  t.diagnostic(`the master's upgrade: a gap of ${ofMaster.callSeconds.toFixed(1)} s in calls`);
  reportGaps(t, ofWorker, 'upgrade');
});

// `availability.ts` shows that kube-proxy then leaves a master without a quorum.
test("CoreDNS is spread, and kube-proxy works through its node's balancer", async () => {
  await eventually('a healthy cluster', () => m1.type('sudo keelson status --check'), WAIT);
  for (const name of ['daemonset/kube-proxy', 'deployment/coredns'])
    await m1.type(`kubectl -n kube-system rollout status ${name} --timeout=3m`);
  assert.deepEqual((await m1.type(DNS_NODES)).split(' ').sort(), ['m1', 'n1']);
  assert.equal(await m1.type(PROXY_ADDRESSES), '127.0.0.1:7443\n'.repeat(2));
  await application.measure(() => application.awaitProgress());
});

/** Takes the steps of that version's manual. */
async function setUpOldCluster(): Promise<void> {
  const deb = await buildPackage(machines, '0.4.0');
  const prepare = `dpkg --install ${deb}
    echo 'DAEMON_ARGS="--listen 127.0.0.1:7443 --servers ${server}"' > /etc/default/keelson-balance
    sysctl net.ipv4.ip_forward=1
    rm ${CONTAINERD_DROP_IN}; echo '${containerdDropIn(2)}' > /etc/containerd/config.toml
    sed -i 's|bin/kubelet|& --config-dir=/etc/kubernetes/kubelet.conf.d|' /lib/systemd/system/kubelet.service
    systemctl enable --now keelson-balance containerd`;
  await Promise.all(machines.all.map((machine) => machine.type('sudo sh -ec "$(cat)"', prepare)));
  const config = JSON.stringify({
    'data-dir': '/var/lib/keelson',
    init: true,
    'cluster-cidr': '10.244.0.0/16',
    'secrets-encryption': true,
    'shutdown-delay-duration': '2s',
  });
  const start = `cat > config.yaml; sudo install -D -m 640 -g keelson -t /etc/keelson config.yaml
    sudo systemctl enable --now keelson-server`;
  await m1.type(start, config);
  await m1.type('mkdir .kube; sudo -u keelson keelson kubeconfig --server https://127.0.0.1:7443 > .kube/config');
  const create = 'sudo -u keelson keelson token create --node --server https://127.0.0.1:7443';
  const command = (await eventually('a token', () => m1.type(create), WAIT)).trim();
  // In turn, so that both Pods of CoreDNS begin on the first node.
  for (const machine of machines.all)
    await machine.type(`sudo ${command} --ignore-preflight-errors=SystemVerification`);
  await m1.type('kubectl wait --for=condition=Ready node --all --timeout=3m');
}
