import type { Service } from './service.ts';

/** The requirements of each type of Service. Source: Kubernetes api/service, registry/core/service. */

/** The cluster IP of a Service whose Pods are reached directly. */
export const NO_CLUSTER_IP = 'None';

export const needsClusterIp = ({ spec }: Service): boolean => spec.type !== 'ExternalName';

/** Reports whether a Service has no cluster IP. */
export const isHeadless = ({ spec }: Service): boolean =>
  spec.clusterIPs?.length === 1 && spec.clusterIPs[0] === NO_CLUSTER_IP;

export const usesNodePorts = ({ spec }: Service): boolean => spec.type === 'NodePort' || spec.type === 'LoadBalancer';

/** Reports whether node ports are allocated automatically for a Service. */
export const getsNodePorts = ({ spec }: Service): boolean =>
  spec.type === 'NodePort' || (spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts !== false);

/** Reports whether load balancers need a node port to check for local Pods of the Service. */
export const needsHealthCheck = ({ spec }: Service): boolean =>
  spec.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local';

export const isReachedFromOutside = ({ spec }: Service): boolean =>
  spec.type === 'LoadBalancer' ||
  spec.type === 'NodePort' ||
  (spec.type === 'ClusterIP' && (spec.externalIPs ?? []).length > 0);

/** The node ports that are set. */
export const nodePortsOf = ({ spec }: Service): readonly number[] =>
  (spec.ports ?? []).flatMap(({ nodePort = 0 }) => (nodePort === 0 ? [] : [nodePort]));

export const sameList = (a: readonly unknown[] | undefined, b: readonly unknown[] | undefined): boolean =>
  (a ?? []).length === (b ?? []).length && (a ?? []).every((item, i) => item === b?.[i]);
