import type { SystemdMachine } from './machine.ts';

/** A fault lasts while `during` runs. */
type Fault = (machine: SystemdMachine, during: () => Promise<void>) => Promise<void>;
type Action = (machine: SystemdMachine) => Promise<unknown>;

const between =
  (begin: Action, end: Action): Fault =>
  async (machine, during) => {
    await begin(machine);
    await during().finally(() => end(machine));
  };

const sudo =
  (command: string): Action =>
  (machine) =>
    machine.type(`sudo sh -ec '${command}'`);

const filterStore = (verb: string): Action =>
  sudo(`iptables -w ${verb} INPUT -i eth0 -p tcp -m multiport --ports 2379,2380 -j DROP
iptables -w ${verb} OUTPUT -o eth0 -p tcp -m multiport --ports 2379,2380 -j DROP`);

/** A command that succeeds once the three masters have recovered from a fault. */
export const ALL_MASTERS_READY = 'curl -fsSk --fail-early -m 5 https://10.0.0.[1-3]:6443/readyz';

/** Faults of a master's service. The machine's kubelet and Pods continue. */
export const SERVICE_FAULTS = {
  'is cut from its peers': between(filterStore('-I'), filterStore('-D')),
  'is killed': between(
    sudo('systemctl kill --signal=KILL keelson-server; systemctl stop keelson-server'),
    sudo('systemctl start keelson-server'),
  ),
} satisfies Record<string, Fault>;

/** Faults of a whole machine. */
export const MACHINE_FAULTS = {
  'is powered off': between(
    (machine) => machine.powerOff(),
    (machine) => machine.powerOn(),
  ),
  'loses its network': between(
    (machine) => machine.setLink('down'),
    (machine) => machine.setLink('up'),
  ),
} satisfies Record<string, Fault>;
