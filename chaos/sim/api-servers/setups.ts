import { API_CONTROLLERS } from '../../../apiserver/controller-runner/names.ts';
import { WORKLOAD_CONTROLLERS } from '../../../workloads/names.ts';
import { workloads } from '../../../workloads/workloads.ts';
import { InformersWorkload } from '../../kubernetes/informers.ts';
import { LeaderElectionWorkload } from '../../kubernetes/leader-election.ts';
import { NamespacesWorkload } from '../../kubernetes/namespaces.ts';
import { ObjectsWorkload } from '../../kubernetes/objects.ts';
import { AppsWorkload, NODES } from './apps.ts';
import type { SetUp } from './guest.ts';
import { LeaderWrites } from './leader-writes.ts';
import { unsureStore } from './unsure-store.ts';

const ALL = [...API_CONTROLLERS, ...WORKLOAD_CONTROLLERS];

/** The clients of the runs on real clusters. */
export const usualClients: SetUp = (_world, _cluster, seed) => ({
  workloads: [
    new ObjectsWorkload({ seed, clients: 2, thinkMs: 200 }),
    new InformersWorkload({ seed, writers: 2, thinkMs: 200, byName: seed % 3 === 0 }),
    new NamespacesWorkload({ seed, clients: 1, thinkMs: 100 }),
    new LeaderElectionWorkload({ candidates: 3, thinkMs: 300 }),
  ],
});

/** The workload controllers and their user, on a store whose writes sometimes time out. */
export const workloadControllers: SetUp = ({ log }, _cluster, seed) => {
  const leaderWrites = new LeaderWrites();
  return {
    workloads: [new AppsWorkload(seed, log)],
    hasFalseExits: true,
    settingsOf: (kv, host) => ({
      controllers: ALL,
      extension: workloads({ controllers: ALL, simulatedNodes: NODES }),
      kv: unsureStore(leaderWrites.observe(kv, host.name), host),
    }),
    check: () => leaderWrites.check(log),
  };
};
