import { type Features, isAvailable } from '../scheme/features.ts';
import type { Schema } from '../scheme/schema.ts';

/** The definitions whose marks changed in 1.37, with the fields that are required since then. */
const REQUIRED: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    'apps.v1.ControllerRevision': ['data'],
    'apps.v1.DaemonSet': ['spec'],
    'apps.v1.DaemonSetCondition': [],
    'apps.v1.Deployment': ['spec'],
    'apps.v1.DeploymentCondition': [],
    'apps.v1.ReplicaSet': ['spec'],
    'apps.v1.ReplicaSetCondition': [],
    'apps.v1.StatefulSet': ['spec'],
    'apps.v1.StatefulSetCondition': [],
    'flowcontrol.v1.FlowSchema': ['spec'],
    'flowcontrol.v1.FlowSchemaCondition': ['type'],
    'flowcontrol.v1.LimitedPriorityLevelConfiguration': ['limitResponse'],
    'flowcontrol.v1.PriorityLevelConfiguration': ['spec'],
    'flowcontrol.v1.PriorityLevelConfigurationCondition': ['type'],
    'resource.v1.DeviceClass': [],
    'resource.v1.ResourceClaim': [],
    'resource.v1.ResourceClaimTemplate': [],
    'resource.v1.ResourceClaimTemplateSpec': [],
  }).map(([name, fields]) => [`io.k8s.api.${name}`, fields]),
);

/** Returns a built-in definition with the `required` that a release publishes. Validation does not depend on it. */
export function withPublishedRequired(definition: Schema, features: Features): Schema {
  const required = REQUIRED.get(definition.name ?? '');
  if (required === undefined || !isAvailable(features, { since: '1.37' })) return definition;
  const { required: _, ...rest } = definition;
  return required.length === 0 ? rest : { ...rest, required };
}
