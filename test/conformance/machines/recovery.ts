import assert from 'node:assert/strict';
import { eventually } from '../../kit/wait.ts';
import { WAIT } from './application.ts';
import type { FirstCluster } from './first-cluster.ts';
import type { SystemdMachine } from './machine.ts';

const RECOVERY = 'backup/recovery.md';
const ROTATION = 'security/certificates.md#Replacing the CAs and the service-account key';

/** Adds the tests of the manual's pages on recovery. */
export function testRecovery({ machines, m1, m2, m3, credentials, layer, reader, procedure }: FirstCluster): void {
  procedure('two masters are lost, and blank machines join the survivor', async () => {
    await Promise.all([m2, m3].map(reinstall));
    await reader.follow(`${RECOVERY}#A majority is lost`);
    for (const machine of [m2, m3]) await join(machine);
  });

  procedure('two masters resume after a mistaken recovery, the third is replaced, and one is rebuilt', async () => {
    await Promise.all([m1, m2].map((machine) => machine.powerOff()));
    await reader.follow(`${RECOVERY}#A majority is lost`, { names: { m1: 'm3' } });
    for (const machine of [m1, m2]) {
      await machine.powerOn();
      const find = () => machine.type('sudo journalctl --unit keelson-server | grep "has replaced this cluster"');
      await eventually(`${machine.name} stops`, find, WAIT);
    }
    await m3.powerOff();
    await Promise.all([
      replace(m3),
      ...[m1, m2].map(({ name }) => reader.follow(`${RECOVERY}#An old master returns`, { names: { m2: name } })),
    ]);
    await reader.follow(`${RECOVERY}#A master is lost`);
    await join(m3);
    await reader.follow(`${RECOVERY}#A disk is damaged`);
  });

  procedure('the CAs are replaced only when all kubelets have new credentials', async () => {
    await reader.follow(ROTATION, { only: /--ca$/ });
    assert.match((await m1.attempt('sudo keelson certs rotate --ca --finish')).stderr, /locked out: m1, m2, m3, n1\./);
    for (const { name } of machines.all) await reader.follow(ROTATION, { only: /setup/, names: { n1: name } });
    await reader.follow(ROTATION, { only: /--finish/ });
  });

  procedure('a blank machine restores the archive and then a snapshot, and the old masters join it', async () => {
    const key = m1.read('/etc/keelson/backup.key');
    await Promise.all([reinstall(m1), setAside(m2), setAside(m3)]);
    await m1.type('umask 077; cat > backup.key', key);
    await m1.type('umask 077; cat > s3.env', credentials.replaceAll(' ', '\n'));
    await reader.follow(`${RECOVERY}#From the archive`);
    for (const machine of [m2, m3]) await join(machine);
    await resumeControllers();
    await reader.follow('backup/snapshots.md#Save');
    await Promise.all([m1, m2, m3].map(setAside));
    await reader.follow(`${RECOVERY}#From a snapshot`);
    for (const machine of [m2, m3]) await join(machine);
    await resumeControllers();
    await m1.type('sudo keelson config unset backup-url');
  });

  function resumeControllers(): Promise<void> {
    return reader.follow(`${RECOVERY}#Resume the controllers`);
  }

  async function reinstall(machine: SystemdMachine): Promise<void> {
    await machine.powerOff();
    await replace(machine);
  }

  /** Puts a blank machine with the package in the place of one that is off. */
  async function replace(machine: SystemdMachine): Promise<void> {
    await machine.erase(layer);
    await machine.powerOn();
  }

  function setAside({ name }: SystemdMachine): Promise<void> {
    return reader.follow(`${RECOVERY}#Set old data aside`, { names: { m3: name } });
  }

  function join({ name }: SystemdMachine): Promise<void> {
    return reader.follow(`${RECOVERY}#Join a master`, { names: { m3: name } });
  }
}
