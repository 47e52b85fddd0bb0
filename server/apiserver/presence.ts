import type { Presence } from '../../apiserver/controller-runner/leadership.ts';
import type { ApiServerSettings } from '../../config/apiserver/settings.ts';
import { formatAddress } from '../../io/node/address.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeNetwork } from '../../io/node/network.ts';
import { waitForExit } from '../../io/process-exit.ts';

/** Returns the address at which other API servers watch this one, and the means to watch them. */
export function presenceOf({ bindAddress, endpoint }: ApiServerSettings, port: number): Presence {
  const host = bindAddress === '0.0.0.0' || bindAddress === '::' ? endpoint.address : bindAddress;
  return {
    address: host === undefined ? undefined : formatAddress(host, port),
    waitForExit: (address, signal) => waitForExit({ network: nodeNetwork, clock: nodeClock }, address, signal),
  };
}
