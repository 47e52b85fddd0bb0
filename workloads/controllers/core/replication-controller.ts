import { replicationController } from '../../../apiserver/api/core/replication-controller.ts';
import { replicasController } from '../apps/replicas.ts';

/** Maintains a ReplicationController's desired number of Pods. Source: pkg/controller/replication. */
export const replicationControllerController = replicasController({
  name: 'replicationcontroller',
  component: 'replication-controller',
  shape: replicationController,
  selectorOf: ({ spec }) => (spec.selector === undefined ? undefined : { matchLabels: spec.selector }),
  countsTerminating: false,
});
