import { replicationController } from '../../../apiserver/api/core/replication-controller.ts';
import { replicasController } from '../apps/replicas.ts';

/** Keeps as many Pods as a ReplicationController wants. Source: pkg/controller/replication. */
export const replicationControllerController = replicasController({
  name: 'replicationcontroller',
  component: 'replication-controller',
  shape: replicationController,
  selectorOf: ({ spec }) => (spec.selector === undefined ? undefined : { matchLabels: spec.selector }),
  countsTerminating: false,
});
