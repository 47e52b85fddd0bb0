import { fields, int32, list, message, shape, text } from '../../scheme/shapes.ts';

/** How the Pods of a workload are scheduled as a group. Keelson only preserves these fields. */

const PREFIX = 'io.k8s.api.scheduling.v1alpha3';
const OPTIONAL = { optional: true } as const;

const movedToV1 = (name: string) => ({ later: { since: '1.38', name: `io.k8s.api.scheduling.v1.${name}` } }) as const;

const groupShape: typeof shape = (name, description, of) =>
  shape(`${PREFIX}.WorkloadPodGroup${name}`, description, of, movedToV1(`WorkloadPodGroup${name}`));

const basic = groupShape('BasicSchedulingPolicy', 'Schedules each Pod independently.', {});
const gang = groupShape('GangSchedulingPolicy', 'Schedules a number of Pods together, or none.', {
  minCount: int32(1, 'Minimum number of Pods that must fit at the same time.', OPTIONAL),
});
const policy = groupShape('SchedulingPolicy', 'The scheduling policy of a group. Exactly one field must be set.', {
  basic: message(1, basic, 'Selects independent scheduling.', OPTIONAL),
  gang: message(2, gang, 'Selects gang scheduling.', OPTIONAL),
});

const topology = shape(
  `${PREFIX}.TopologyConstraint`,
  'Keeps the Pods of a group in one topology domain.',
  {
    key: text(1, 'Key of the node label that identifies the domain.', { required: true }),
  },
  movedToV1('WorkloadTopologyConstraint'),
);
const constraints = groupShape('SchedulingConstraints', 'Restricts the placement of a group.', {
  topology: list(1, topology, 'Topology domains that all Pods must share.', { listType: 'atomic' }),
});

const single = groupShape('SingleDisruptionMode', 'Pods are disrupted independently.', {});
const all = groupShape('AllDisruptionMode', 'Pods are disrupted together.', {});
const disruptionMode = groupShape(
  'DisruptionMode',
  'The unit of disruption in a group. Exactly one field must be set.',
  {
    single: message(1, single, 'Selects single Pods.', OPTIONAL),
    all: message(2, all, 'Selects the whole group.', OPTIONAL),
  },
);

const claim = groupShape('ResourceClaim', 'A ResourceClaim that the Pods of a group share.', {
  name: text(1, 'Name of the claim within the group. Must be a DNS label.', { required: true }),
  resourceClaimName: text(2, 'Name of an existing ResourceClaim in the same namespace.', OPTIONAL),
  resourceClaimTemplateName: text(3, 'Name of a ResourceClaimTemplate in the same namespace.', OPTIONAL),
});

const configuration = fields({
  schedulingPolicy: message(1, policy, 'Whether the Pods are scheduled independently or together.', OPTIONAL),
  schedulingConstraints: message(2, constraints, 'Restrictions on the placement of the Pods.', OPTIONAL),
  disruptionMode: message(3, disruptionMode, 'Whether the Pods are disrupted independently or together.', OPTIONAL),
  resourceClaims: list(4, claim, 'Claims that the Pods share.', {
    listType: 'map',
    listMapKeys: ['name'],
    merge: 'name',
  }),
});

export const jobScheduling = shape(
  'io.k8s.api.batch.v1.JobSchedulingConfiguration',
  "Specifies how a Job's Pods are scheduled as a group.",
  configuration,
);

export const deploymentScheduling = shape(
  'io.k8s.api.apps.v1.DeploymentSchedulingConfiguration',
  "Specifies how a Deployment's Pods are scheduled as a group.",
  configuration,
);
