import type { Fault } from '../fault.ts';
import type { Failure } from '../verdict.ts';

/** Returns what the program has to cope with, without the step, the object and the way in which it came about. */
export const describeCause = ({ faults }: Failure): string =>
  [...new Set(faults.map(describeEvent))].sort().join(', and ') || 'no fault';

/** Returns the same for one fault. */
export function describeEvent(fault: Fault): string {
  const { verb, resource } = fault.at;
  switch (fault.kind) {
    case 'kill':
    case 'lose-response':
      return `the program is interrupted after its ${verb} of ${resource}`;
    case 'error':
    case 'conflict':
      return `the program's ${verb} of ${resource} fails`;
    case 'expire-watch':
      return `the watch of ${fault.resource} expires`;
    case 'delay-watch':
    case 'cut-watch':
      return `the watch of ${fault.resource} lags`;
    case 'stale-read':
      return `a list of ${fault.resource} is stale`;
    case 'lose-lease':
    case 'freeze':
      return 'the leader is replaced while it runs';
    case 'control-plane':
      return fault.outage === 'restore' ? 'a backup is restored' : 'the control plane is disrupted';
  }
}
