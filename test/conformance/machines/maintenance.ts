import assert from 'node:assert/strict';
import { eventually } from '../../kit/process.ts';
import { WAIT } from './application.ts';
import type { FirstCluster } from './first-cluster.ts';

const OFFLINE = 'operating/offline.md';
const MOVE = 'operating/masters.md#Moving to new addresses';

/** Adds the tests of the manual's pages on maintenance. They leave other addresses and images, so they come last. */
export function testMaintenance({ machines, m1, m2, m3, reader, procedure }: FirstCluster): void {
  const masters = [m1, m2, m3];

  procedure("a node is upgraded, and the add-ons use imported images under a mirror's names", async () => {
    await reader.follow('operating/nodes.md#Upgrading a node', { only: /^kubectl|kubeadm upgrade|systemctl/ });
    await reader.follow(`${OFFLINE}#List the images`);
    const images = { 'kube-proxy:v1.37.0': 'registry.k8s.io', 'coredns:v1.14.6': 'registry.k8s.io/coredns' };
    for (const machine of machines.all) {
      await machine.type('ln -s /srv/images.tar .');
      await reader.follow(`${OFFLINE}#Import the images`, { only: /import/, names: { n1: machine.name } });
      for (const [image, origin] of Object.entries(images))
        await machine.type(`sudo ctr --namespace k8s.io image tag ${origin}/${image} mirror.example/${image}`);
    }
    await reader.follow(`${OFFLINE}#Use a mirror`);
    for (const name of ['daemonset/kube-proxy', 'deployment/coredns']) {
      await eventually(name, () => m1.type(`kubectl -n kube-system get ${name} -o wide | grep mirror.example`), WAIT);
      await m1.type(`kubectl -n kube-system rollout status ${name} --timeout=3m`);
    }
  });

  procedure('all masters move to new addresses', async () => {
    const onMasters = (only: RegExp) =>
      Promise.all(masters.map(({ name }) => reader.follow(MOVE, { only, names: { m1: name } })));
    await onMasters(/systemctl stop/);
    const renumber = String.raw`sudo sed -i -E 's/10\.0\.0\.([123])\b/10.0.0.2\1/' /etc/hosts /etc/systemd/system/link.service
    sudo ip address flush dev eth0; sudo systemctl daemon-reload; sudo systemctl restart link`;
    await Promise.all(machines.all.map((machine) => machine.type(renumber)));
    await onMasters(/config\.yaml|systemctl start/);
    await reader.follow(MOVE, { only: /keelson-balance|keelson status/ });
    for (const [i, master] of masters.entries()) {
      const node = `kubectl get node ${master.name} -o wide | grep " Ready .* 10.0.0.2${i + 1} "`;
      await eventually('the new address', () => master.type(node), WAIT);
    }
    await m1.type('sudo mv /etc/keelson/config.yaml /etc/default/keelson-balance .; sudo keelson setup master');
    for (const path of ['/etc/keelson/config.yaml', '/etc/default/keelson-balance'])
      assert.doesNotMatch(m1.read(path), /10\.0\.0\.[123]\b/);
  });
}
