import type { RequestInfo } from '../request.ts';

/** Reports whether a request for objects shows that its sender is alive. It then has a queue of its own. */
export function isObjectHeartbeat({ verb, group, resource, subresource }: RequestInfo): boolean {
  if (verb === 'list' || verb === 'watch' || verb === 'deletecollection') return false;
  if (group === 'coordination.k8s.io') return resource === 'leases';
  return group === '' && resource === 'nodes' && subresource === 'status';
}
