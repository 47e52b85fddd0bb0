import type { ChaosMember } from '../harness/cluster.ts';
import { type DiskFaults, GOOD_DISK, type IoOrders } from '../test-build/orders.ts';
import { type ClusterFault, described, type FaultScene, type Injury, victim } from './fault.ts';

/** A member's syncs fail, and its unsynced writes are lost. It must stop, and is restarted on a healthy disk. */
export const failedSync: ClusterFault = {
  name: 'fsync',
  summary: 'every fsync of a member fails and loses the unsynced data; restarted after 2 to 5 seconds',
  needs: ['test build'],
  inject: async (scene) => failing(scene, 'sync'),
};

export const failedWrite: ClusterFault = {
  name: 'disk-write',
  summary: 'every write of a member to its log and files fails; started again after 2 to 5 seconds',
  needs: ['test build'],
  inject: async (scene) => failing(scene, 'write'),
};

export const failedRead: ClusterFault = {
  name: 'disk-read',
  summary: 'every read of a member from its log and files fails; started again after 2 to 5 seconds',
  needs: ['test build'],
  inject: async (scene) => failing(scene, 'read'),
};

/** A disk that is only slow: no member may stop, and no data may be lost. */
export const slowDisk: ClusterFault = {
  name: 'slow-disk',
  summary: 'every fsync of a member takes 50 to 2000 ms longer, for 2 to 8 seconds',
  needs: ['test build'],
  async inject(scene) {
    const member = victim(scene, 0.6);
    if (member === undefined) return undefined;
    const slowSyncMs = scene.prng.between(50, 2_000);
    const lastsMs = scene.prng.between(2_000, 8_000);
    order(member, { failing: [], slowSyncMs });
    const text = `every fsync of ${described(member, scene.leader)} takes ${slowSyncMs} ms longer for ${(lastsMs / 1000).toFixed(1)} s`;
    return { text, member: member.name, lastsMs, heal: () => order(member, GOOD_DISK) };
  },
};

function failing(scene: FaultScene, operation: DiskFaults['failing'][number]): Injury | undefined {
  const member = victim(scene, 0.5);
  if (member === undefined) return undefined;
  const text = `every ${operation} of ${described(member, scene.leader)} fails`;
  member.excuse = text;
  order(member, { failing: [operation], slowSyncMs: 0 });
  return {
    text,
    member: member.name,
    lastsMs: scene.prng.between(2_000, 5_000),
    heal: async () => {
      await member.process.kill(); // if it did not notice
      member.excuse = undefined;
      member.process.start();
    },
  };
}

function order(member: ChaosMember, disk: DiskFaults): void {
  const orders: IoOrders = { disk };
  member.process.send({ ...orders });
}
