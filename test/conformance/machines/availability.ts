import { IS_RELEASE_RUN } from '../../kit/variants.ts';
import { eventually } from '../../kit/wait.ts';
import { Application, WAIT } from './application.ts';
import { ALL_MASTERS_READY, MACHINE_FAULTS, SERVICE_FAULTS } from './faults.ts';
import type { FirstCluster } from './first-cluster.ts';
import { reportGaps } from './gaps.ts';
import type { SystemdMachine } from './machine.ts';

const LEADER = "the store's leader";
/**
 * The victims of one fault of a service and one of a machine. The worker has joined through `m1`. Before a release, every
 * machine gets every fault.
 */
const VICTIMS = {
  'is cut from its peers': ['m1'],
  'is killed': [],
  'is powered off': [LEADER],
  'loses its network': [],
  reboots: [],
} satisfies Record<keyof typeof SERVICE_FAULTS | keyof typeof MACHINE_FAULTS | 'reboots', string[]>;
type FaultName = keyof typeof VICTIMS;

const isOfService = (name: FaultName): name is keyof typeof SERVICE_FAULTS => name in SERVICE_FAULTS;

/** Adds a test that judges the cluster by its application while machines fail. */
export function testAvailability({ machines, m1, m2, m3, n1, onCluster }: FirstCluster): void {
  const application = new Application(machines.all);

  onCluster('the application continues during faults', async (t) => {
    await application.start(m1);
    for (const [name, usual] of Object.entries(VICTIMS) as [FaultName, string[]][]) {
      const possible = isOfService(name) ? [m1, m2, m3] : machines.all;
      for (const victim of IS_RELEASE_RUN ? possible.map((machine) => machine.name) : usual) {
        const title = `${isOfService(name) ? 'the service on ' : ''}${victim} ${name}`;
        const machine = victim === LEADER ? await eventually(victim, findLeader, WAIT) : machines.get(victim);
        const gaps = await application
          .measure(() => inject(name, machine).then(recover), isOfService(name) ? undefined : machine)
          .catch((cause: unknown) => Promise.reject(new Error(title, { cause })));
        // A missed bound leaves a working cluster, so it fails only its own test.
        await t.test(title, (t) => reportGaps(t, gaps, isOfService(name) ? 'service' : 'machine'));
      }
    }
    await application.stop(m1);
  });

  async function findLeader(): Promise<SystemdMachine> {
    return machines.get(JSON.parse(await m1.type('sudo keelson status -o json')).leader);
  }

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
