import { eventually } from '../../kit/wait.ts';
import { Application, WAIT } from './application.ts';
import { ALL_MASTERS_READY, MACHINE_FAULTS, SERVICE_FAULTS } from './faults.ts';
import type { FirstCluster } from './first-cluster.ts';
import { reportGaps } from './gaps.ts';
import type { SystemdMachine } from './machine.ts';

const FAULTS = ['is cut from its peers', 'is killed', 'is powered off', 'loses its network', 'reboots'] as const;
type FaultName = (typeof FAULTS)[number];

const isOfService = (name: FaultName): name is keyof typeof SERVICE_FAULTS => name in SERVICE_FAULTS;

/** Adds a test that judges the cluster by its application while machines fail. */
export function testAvailability({ machines, m1, m2, m3, n1, onCluster }: FirstCluster): void {
  const application = new Application(machines.all);

  onCluster('the application continues during faults', async (t) => {
    await application.start(m1);
    for (const name of FAULTS) {
      for (const machine of isOfService(name) ? [m1, m2, m3] : machines.all) {
        const title = `${isOfService(name) ? 'the service on ' : ''}${machine.name} ${name}`;
        const gaps = await application
          .measure(() => inject(name, machine).then(recover), isOfService(name) ? undefined : machine)
          .catch((cause: unknown) => Promise.reject(new Error(title, { cause })));
        // A missed bound leaves a working cluster, so it fails only its own test.
        await t.test(title, (t) => reportGaps(t, gaps, isOfService(name) ? 'service' : 'machine'));
      }
    }
    await application.stop(m1);
  });

  /** Holds a fault until the application has made progress. */
  function inject(name: FaultName, machine: SystemdMachine): Promise<void> {
    if (name === 'reboots') return application.roll().then(() => machine.reboot());
    return (isOfService(name) ? SERVICE_FAULTS[name] : MACHINE_FAULTS[name])(machine, async () => {
      await application.roll();
      await (isOfService(name) ? application.settle() : application.awaitRemoval(machine));
      await application.awaitProgress();
    });
  }

  async function recover(): Promise<void> {
    await eventually('all masters', () => n1.type(ALL_MASTERS_READY), WAIT);
    await application.settle();
  }
}
