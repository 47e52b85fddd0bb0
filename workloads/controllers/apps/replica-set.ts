import { replicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import { replicasController } from './replicas.ts';

/** Maintains a ReplicaSet's desired number of Pods. */
export const replicaSetController = replicasController({
  name: 'replicaset',
  component: 'replicaset-controller',
  shape: replicaSet,
  selectorOf: ({ spec }) => spec.selector,
  countsTerminating: true,
});
