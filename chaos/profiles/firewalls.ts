import type { Profile } from './profile.ts';
import { othersThan, soon } from './steps.ts';

/** Two attempts to dial, and the silence after which the old connections are given up. */
const RECONNECT_MS = 12_000;

/** A member that cannot be dialed, or cannot dial, must serve as part of the quorum. */
export const firewalls: Profile = {
  story: 'a firewall drops the connections to or from one member, which must catch up and serve in the quorum',
  isByName: true,
  plan: {
    members: 3,
    tickMs: 50,
    durationMs: 20_000,
    clients: 2,
    thinkMs: 200,
    faults: [],
    limits: {
      compactEveryEntries: 10,
      catchUpEntries: 2,
      followerLogBytes: 0,
      walSegmentBytes: 32 * 1024,
      walAllocateStepBytes: 8 * 1024,
      checkpointKeys: 1,
    },
  },
  aim: async (world, prng) => {
    await world.clock.sleep(2000);
    const [blocked, other, spare] = othersThan(world, [], prng);
    if (blocked === undefined || other === undefined || spare === undefined) return;
    const isInbound = prng.chance(0.5);
    world.noteFault(`a firewall drops the connections ${isInbound ? 'to' : 'from'} ${blocked.name}`);
    for (const { name } of [other, spare])
      if (isInbound) world.network.filter(name, blocked.name);
      else world.network.filter(blocked.name, name);
    if (prng.chance(0.5)) blocked.crash('process');
    await world.clock.sleep(2000);
    blocked.start();
    spare.crash('process');
    const { revision } = other.running?.member.machine ?? { revision: 0 };
    const hasWritten = (): true | undefined =>
      (blocked.running?.member.machine.revision ?? 0) > revision + 1 || undefined;
    if ((await soon(world, hasWritten, RECONNECT_MS)) === undefined)
      world.violations.push(`${blocked.name} and ${other.name} form no quorum behind the firewall`);
  },
};
