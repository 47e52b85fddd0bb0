import { replicaSet } from '../../../apiserver/api/apps/replica-set.ts';
import { replicasController } from './replicas.ts';

/** Keeps as many Pods as a ReplicaSet wants. */
export const replicaSetController = replicasController({
  name: 'replicaset',
  component: 'replicaset-controller',
  shape: replicaSet,
  selectorOf: ({ spec }) => spec.selector,
  countsTerminating: true,
});
