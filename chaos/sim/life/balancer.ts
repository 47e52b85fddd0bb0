/** A node's balancer in a life. Its decisions are the real ones; it reads `/readyz` without the handler chain. */

import { sleep } from '../../../io/timers.ts';
import type { HealthResponse } from '../../../server/balance/health-link.ts';
import { Readiness } from '../../../server/balance/readiness.ts';
import { type Backend, Servers } from '../../../server/balance/servers.ts';
import { apiUrlOf, type Balancer, type Box } from '../../life/lab.ts';
import type { Site } from './site.ts';

/** Starts a balancer on the machine at `address`. It draws no random numbers, so it moves no fault of a life. */
export function startBalancer(site: Site, address: string, boxes: readonly Box[]): Balancer {
  const { clock, world } = site;
  const servers = new Servers(boxes.map(apiUrlOf));
  const request = async ({ host, port }: Backend): Promise<HealthResponse> => {
    await sleep(clock, 1);
    const readiness = world.network.isOpen(address, host) && site.listeners.get(`${host}:${port}`)?.readiness?.();
    if (!readiness) throw new Error('no connection');
    return readiness;
  };
  const readiness = new Readiness(servers, { clock, request });
  readiness.follow();
  return {
    serves: () => boxes.filter((box) => servers.all.some(({ url, isReady }) => isReady && url === apiUrlOf(box))),
    stop: () => readiness.close(),
  };
}
