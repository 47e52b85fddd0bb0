import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LEARNED_SERVERS, RECORD_FILE } from '../../../setup/places.ts';
import { eventually } from '../../kit/wait.ts';
import { WAIT } from '../machines/application.ts';
import { buildPackage, inContainer } from '../machines/package.ts';
import { bootMachines } from '../machines/rack.ts';

/** Sets a master up with the previous release's package, and copies its files to `folder`. */
export async function writeMachineFiles(folder: string): Promise<void> {
  const machines = await bootMachines(['m1']);
  try {
    const m1 = machines.get('m1');
    const copy = async (path: string, name: string): Promise<true> => {
      await writeFile(join(folder, name), await m1.type(`sudo base64 ${path}`), 'base64');
      return true;
    };
    await m1.type(`sudo dpkg --install ${await buildPackage(machines, 'previous')}`);
    const setup = m1.type(inContainer('sudo keelson setup master'));
    // The record has the master's file before the master starts, and is complete only when the node is ready.
    const started = m1
      .type(`until sudo grep -qs config.yaml ${RECORD_FILE}; do sleep 1; done`)
      .then(() => copy(RECORD_FILE, 'setup-unfinished.json'));
    await Promise.all([setup, started]);
    await copy(RECORD_FILE, 'setup-finished.json');
    await eventually("the balancer's file", () => copy(LEARNED_SERVERS, 'servers.json'), WAIT);
    await m1.type('kubectl create configmap kept --from-literal=text=old');
    await m1.type('keelson fork --kubeconfig .kube/config --save saved.fork');
    await copy('saved.fork', 'saved.fork');
  } finally {
    await machines.close();
  }
}
