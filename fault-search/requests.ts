import { canFailWith } from '../fault-injection/possible-errors.ts';
import type { ErrorCode, Match, RecordedRequest } from '../fault-injection/types.d.ts';
import type { Trigger } from './fault.ts';

/** The user of the `--workload` commands. */
export const WORKLOAD_USER = 'workload';
/** The resource of all etcd requests. */
export const ETCD_RESOURCE = 'keys';

/** Returns a request's resource without its subresource, or '' for requests such as discovery. */
export const resourceOf = (request: RecordedRequest): string =>
  request.api === 'etcd' ? ETCD_RESOURCE : request.resource;

/** Returns a request's resource as a `Trigger` names it. */
export const targetOf = (request: RecordedRequest): string =>
  [resourceOf(request), request.subresource || []].flat().join('/');

/** Returns the selector for the requests to a resource, which may have a subresource. */
export function matchOf(target: Trigger['resource']): Pick<Match, 'resource' | 'subresource'> {
  const [resource = '', subresource = ''] = target.split('/');
  return target === ETCD_RESOURCE ? {} : { resource, subresource };
}

export const isRead = ({ verb }: Pick<Trigger, 'verb'>): boolean => verb === 'get' || verb === 'list';

/** Reports whether a real server can answer a request of the program with this status. */
export const canReject = ({ verb, resource, isConditional }: Trigger, status: ErrorCode): boolean =>
  canFailWith(status, {
    api: resource === ETCD_RESOURCE ? 'etcd' : 'kubernetes',
    verb,
    isWrite: !isRead({ verb }),
    handling: { by: 'store', isExempt: false, isLongRunning: false },
    ...(isConditional && { isConditional }),
  });

/** Reports whether a request maintains a lease. Such requests repeat on a timer, whatever the workload does. */
export function isForLease({ api, verb, resource }: RecordedRequest): boolean {
  return api === 'etcd' ? verb.startsWith('lease') : resource === 'leases';
}

/** Reports whether a request is a write that contributes to the compared state. */
export const isWork = (request: RecordedRequest): boolean =>
  request.isWrite && !isForLease(request) && request.resource !== 'events';

export const isSuccess = ({ code = 500 }: RecordedRequest): boolean => code < 300;

/** Returns, for example, `update databases/status default/orders`. */
export function describeRequest(request: RecordedRequest): string {
  const { api, verb, namespace, name } = request;
  const object = name === '' || namespace === '' ? name : `${namespace}/${name}`;
  return [verb, api === 'etcd' ? '' : targetOf(request), object].filter((word) => word !== '').join(' ');
}

/** Returns `namespace/name`, with `*` for the random part of a name; '' if the request names no object yet. */
export function objectOf({ namespace, name, generateName }: RecordedRequest): string {
  const isGenerated = generateName && name.length === generateName.length + 5;
  return name === '' ? '' : [namespace || [], isGenerated ? `${generateName}*` : name].flat().join('/');
}
