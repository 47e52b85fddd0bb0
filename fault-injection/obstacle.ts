import { Aim } from './aim.ts';
import { type AimedFault, ETCD_WRITES, KUBERNETES_WRITES } from './catalogue.ts';
import type { Endpoint } from './endpoints.ts';
import type { RequestFacts } from './link.ts';
import type { Match } from './types.d.ts';

/** The fields that narrow a fault, in the order in which they are blamed. */
const FIELDS = ['resource', 'group', 'subresource', 'verb', 'namespace', 'name', 'realistic'] as const;
type Field = (typeof FIELDS)[number];

/** Reports whether some request to these endpoints would be hit. */
export const canFire = (fault: AimedFault, endpoints: readonly Endpoint[]): boolean =>
  hitsOf(fault, endpoints).length > 0;

/** Returns the reason why no request to these endpoints would be hit, or undefined if one would. */
export function findObstacle(fault: AimedFault, endpoints: readonly Endpoint[]): string | undefined {
  if (canFire(fault, endpoints)) return undefined;
  const hitsWithout = (omitted: readonly string[]): readonly RequestFacts[] => {
    const kept = Object.entries(fault).filter(([name]) => !omitted.includes(name));
    return hitsOf(Object.fromEntries(kept) as AimedFault, endpoints);
  };
  const index = FIELDS.findIndex((field, i) => field in fault && hitsWithout(FIELDS.slice(i + 1)).length === 0);
  const field = FIELDS[index] ?? 'verb';
  return explain(field, fault as Match, hitsWithout(FIELDS.slice(index)), endpoints);
}

/** `others` are the requests that would be hit without this field and those after it. */
function explain(field: Field, match: Match, others: readonly RequestFacts[], endpoints: readonly Endpoint[]): string {
  switch (field) {
    case 'resource': {
      const { resource = '' } = match;
      if (endpoints.some((one) => one.resource === resource))
        return `this kind of fault hits no request to ${resource}`;
      const meant = endpoints.find(({ aliases }) => aliases.includes(resource))?.resource;
      const advice = meant ? `; use the plural, "${meant}"` : ', unless a CRD or an APIService adds it later';
      return `the cluster does not serve the resource "${resource}"${advice}`;
    }
    case 'group':
    case 'subresource':
    case 'verb': {
      const values = [...new Set(others.map((request) => JSON.stringify(request[field])))].sort();
      return `the ${field} must be ${values.length > 1 ? 'one of ' : ''}${values.join(', ')}`;
    }
    case 'namespace':
      return 'these requests have no namespace';
    case 'name':
      return 'these requests have no name when they arrive';
    case 'realistic':
      return 'a real server does not answer these requests with this code; omit "realistic"';
  }
}

function hitsOf(fault: AimedFault, endpoints: readonly Endpoint[]): readonly RequestFacts[] {
  const aim = new Aim({ id: 0, text: '' }, fault, undefined);
  const { resource } = fault as Match;
  return endpoints
    .filter((endpoint) => resource === undefined || endpoint.resource === resource)
    .flatMap((endpoint) => endpoint.verbs.map((verb) => likeliestRequest(fault, endpoint, verb)))
    .filter((request) => isSubjectTo(fault.kind, request) && aim.matches(request));
}

/** Returns the request with this verb that comes closest to what the fault selects. */
function likeliestRequest(fault: AimedFault, endpoint: Endpoint, verb: string): RequestFacts {
  const { group, resource, subresource, by, isNamespaced } = endpoint;
  const { namespace = '', name = 'any' } = fault as Match;
  const shared = { user: fault.user, verb, group, resource, subresource };
  if (by === 'etcd') {
    const isWrite = verb === 'txn' || ETCD_WRITES.includes(verb);
    return { ...shared, api: 'etcd', isWrite, namespace: '', name };
  }
  const isWrite = by !== 'other' && KUBERNETES_WRITES.includes(verb);
  const seesResult = fault.kind === 'lose-response' || fault.kind === 'after-write';
  const hasName = verb === 'create' ? subresource !== '' || seesResult : verb !== 'deletecollection';
  return {
    ...shared,
    api: 'kubernetes',
    isWrite,
    namespace: isNamespaced ? namespace : '',
    name: hasName ? name : '',
    key: isWrite && hasName && by === 'store' ? name : undefined,
    handling: { by, isExempt: false, isLongRunning: false },
  };
}

/** Reports whether `ClientFaults` offers a request to the faults of this kind. */
function isSubjectTo(kind: AimedFault['kind'], { api, verb, isWrite, subresource, handling }: RequestFacts): boolean {
  switch (kind) {
    case 'lose-response':
    case 'after-write':
    case 'conflict':
      return isWrite;
    case 'delay-watch':
    case 'cut-watch':
    case 'expire-watch':
      return verb === 'watch' || verb === 'observe';
    case 'stale-read':
      return api === 'kubernetes' && handling?.by === 'store' && subresource === '' && !isWrite;
    case 'error':
    case 'delay':
    case 'cut-off':
      return true;
  }
}
