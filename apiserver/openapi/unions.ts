import type { JsonObject } from '../scheme/json.ts';

/** By definition: the field that selects a member, if there is one, and the fields of which only one may be set. */
const UNIONS: ReadonlyMap<string, readonly [string | undefined, readonly string[]]> = new Map([
  ['io.k8s.api.core.v1.AppArmorProfile', ['type', ['localhostProfile']]],
  ['io.k8s.api.core.v1.PodSchedulingGroup', [undefined, ['podGroupName']]],
  ['io.k8s.api.core.v1.SeccompProfile', ['type', ['localhostProfile']]],
  ['io.k8s.api.flowcontrol.v1.LimitResponse', ['type', ['queuing']]],
  ['io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationSpec', ['type', ['exempt', 'limited']]],
  ['io.k8s.api.flowcontrol.v1.Subject', ['kind', ['group', 'serviceAccount', 'user']]],
  ['io.k8s.api.scheduling.v1alpha3.WorkloadPodGroupDisruptionMode', [undefined, ['all', 'single']]],
  ['io.k8s.api.scheduling.v1alpha3.WorkloadPodGroupSchedulingPolicy', [undefined, ['basic', 'gang']]],
]);

/** Returns the x-kubernetes-unions of a built-in definition, or nothing. Only the documents use them. */
export function unionsOf(name: string): JsonObject {
  const [discriminator, members] = UNIONS.get(name) ?? [];
  if (members === undefined) return {};
  const fields = Object.fromEntries(members.map((field) => [field, field.slice(0, 1).toUpperCase() + field.slice(1)]));
  const union = { ...(discriminator === undefined ? {} : { discriminator }), 'fields-to-discriminateBy': fields };
  return { 'x-kubernetes-unions': [union] };
}
