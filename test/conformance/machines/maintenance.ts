import assert from 'node:assert/strict';
import { eventually } from '../../kit/wait.ts';
import { WAIT } from './application.ts';
import type { FirstCluster } from './first-cluster.ts';

const MOVE = 'operating/masters.md#Moving to new addresses';

/** Adds the test of the manual's move. It leaves other addresses, so it comes last. */
export function testMaintenance({ machines, m1, m2, m3, reader, procedure }: FirstCluster): void {
  const masters = [m1, m2, m3];

  procedure('all masters move to new addresses', async () => {
    const renumber = String.raw`sudo sed -i -E 's/10\.0\.0\.([123])\b/10.0.0.2\1/' /etc/hosts /etc/systemd/system/link.service
    sudo ip address flush dev eth0; sudo systemctl daemon-reload; sudo systemctl restart link`;
    await Promise.all(machines.all.map((machine) => machine.type(renumber)));
    await m2.type("echo 'log-level: info' | sudo tee -a /etc/keelson/config.yaml");
    await reader.follow(MOVE);
    for (const [i, master] of masters.entries()) {
      const node = `kubectl get node ${master.name} -o wide | grep " Ready .* 10.0.0.2${i + 1} "`;
      await eventually('the new address', () => master.type(node), WAIT);
    }
    for (const path of ['/etc/keelson/config.yaml', '/etc/default/keelson-balance'])
      for (const master of masters) assert.doesNotMatch(master.read(path), /10\.0\.0\.[123]\b/);
    assert.match(m2.read('/etc/keelson/config.yaml'), /^log-level: info$/m);
  });
}
