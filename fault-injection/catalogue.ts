import { renamed } from './former-names.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { ClientFault, Count, Fault, Match, Target } from './types.d.ts';

/** A client fault with its user. */
export type AimedFault = ClientFault & { readonly user: string };

/** Returns what a value must be, or undefined if it is valid. */
type Check = (value: unknown) => string | undefined;

const isWhole = (value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): boolean =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
const whole =
  (min: number, max?: number): Check =>
  (value) =>
    isWhole(value, min, max) ? undefined : `a whole number from ${min}${max === undefined ? '' : ` to ${max}`}`;
const oneOf =
  (...values: readonly unknown[]): Check =>
  (value) =>
    values.includes(value) ? undefined : `one of ${values.join(', ')}`;
const text: Check = (value) => (typeof value === 'string' ? undefined : 'a string');
const everyOf = (value: unknown, isValid: (one: unknown) => boolean): boolean =>
  Array.isArray(value) ? value.length > 0 && value.every(isValid) : isValid(value);

export const KUBERNETES_WRITES: readonly string[] = ['create', 'update', 'patch', 'delete', 'deletecollection'];
export const KUBERNETES_VERBS: readonly string[] = ['get', 'list', 'watch', ...KUBERNETES_WRITES];
/** Whether a `txn` is a write depends on its operations. */
export const ETCD_WRITES: readonly string[] = [
  ...['put', 'deleterange', 'compact', 'leasegrant', 'leaserevoke'],
  ...['lock', 'unlock', 'campaign', 'proclaim', 'resign'],
];
export const ETCD_VERBS: readonly string[] = [
  ...['range', 'watch', 'txn', ...ETCD_WRITES],
  ...['leasekeepalive', 'leasetimetolive', 'leaseleases', 'leader', 'observe'],
];
const VERBS: readonly unknown[] = [...new Set(['read', 'write', ...KUBERNETES_VERBS, ...ETCD_VERBS])];

const FIELDS = {
  user: (value) => (typeof value === 'string' && value !== '' ? undefined : 'a user name'),
  target: (value) =>
    oneOf('leader', 'follower', 'all')(value) === undefined || everyOf(value, (one) => isWhole(one, 0))
      ? undefined
      : 'leader, follower, all, an index or a list of indexes',
  forMs: whole(0, INJECT_LIMITS.maxDurationMs),
  ms: whole(0, INJECT_LIMITS.maxDurationMs),
  bumpRevision: whole(0, 2 ** 40),
  verb: (value) => (everyOf(value, (one) => VERBS.includes(one)) ? undefined : `one or more of ${VERBS.join(', ')}`),
  group: text,
  resource: (value) =>
    typeof value === 'string' && /^[a-z0-9-]*$/.test(value)
      ? undefined
      : 'a plural name in lower case, without its group or subresource',
  subresource: text,
  namespace: text,
  name: text,
  nth: whole(1),
  times: (value) => (value === 'always' || isWhole(value, 1) ? undefined : 'a whole number from 1, or always'),
  as: oneOf('reset', 'timeout'),
  code: oneOf(403, 409, 429, 500, 503, 504),
  retryAfterSeconds: whole(1, 3600),
  realistic: oneOf(true, false),
  revision: whole(1),
} satisfies Record<string, Check>;

export type Field = keyof typeof FIELDS;

const OBJECTS: readonly Field[] = ['user', 'group', 'resource', 'subresource', 'namespace', 'name', 'forMs'];
const REQUESTS: readonly Field[] = [...OBJECTS, 'verb', 'nth', 'times'];

/** Every kind of fault, with a summary for `--help` and the fields that it takes. */
export const FAULT_KINDS: Readonly<Record<Fault['kind'], { summary: string; fields: readonly Field[] }>> = {
  kill: { summary: 'crash instances, and keep them down', fields: ['target', 'forMs'] },
  freeze: { summary: 'suspend instances', fields: ['target', 'forMs'] },
  partition: { summary: 'separate store members from the others', fields: ['target', 'forMs'] },
  'lose-quorum': { summary: 'crash instances until fewer than a majority run', fields: ['forMs'] },
  'fill-disk': { summary: 'leave instances too little disk space for new data', fields: ['target', 'forMs'] },
  restart: { summary: 'stop instances cleanly and start them again', fields: ['target'] },
  compact: { summary: "discard the store's history", fields: [] },
  backup: { summary: 'take the snapshot that restore returns to', fields: [] },
  restore: { summary: 'crash all instances and restore the last backup', fields: ['bumpRevision'] },
  'lose-response': { summary: 'apply a write, but lose its response', fields: [...REQUESTS, 'as'] },
  'after-write': { summary: 'call a hook between a write and its response', fields: REQUESTS },
  error: { summary: 'reject a request', fields: [...REQUESTS, 'code', 'retryAfterSeconds', 'realistic'] },
  conflict: { summary: 'write an object just before the user does', fields: REQUESTS },
  delay: { summary: 'hold a request before it is applied', fields: [...REQUESTS, 'ms'] },
  'delay-watch': { summary: 'hold back the events of watches', fields: [...OBJECTS, 'ms'] },
  'cut-watch': { summary: 'break watches', fields: OBJECTS },
  'expire-watch': { summary: 'end watches with 410 Gone, or as compacted', fields: OBJECTS },
  'stale-read': { summary: 'serve old data to reads that allow it', fields: [...REQUESTS, 'revision'] },
  'cut-off': { summary: 'block all traffic between a user and the cluster', fields: ['user', 'forMs'] },
};

const REQUIRED: readonly Field[] = ['user', 'code'];

const isKind = (kind: unknown): kind is Fault['kind'] => typeof kind === 'string' && Object.hasOwn(FAULT_KINDS, kind);

/** Returns a copy of a fault from JSON or from an untyped caller. Errors: TypeError that names the field. */
export function parseFault(value: unknown): Fault {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TypeError(`a fault must be an object, not ${JSON.stringify(value)}`);
  const given = new Map(Object.entries(value).filter(([, field]) => field !== undefined));
  const kind = renamed('inject', given.get('kind')) ?? given.get('kind');
  if (!isKind(kind))
    throw new TypeError(`unknown fault ${JSON.stringify(kind)}; the kinds are ${Object.keys(FAULT_KINDS).join(', ')}`);
  const { fields } = FAULT_KINDS[kind];
  const unknown = [...given.keys()].find((name) => name !== 'kind' && !fields.some((field) => field === name));
  if (unknown !== undefined)
    throw new TypeError(`${kind}: unknown field "${unknown}"; it takes ${fields.join(', ') || 'none'}`);
  for (const field of fields) {
    const found = given.get(field);
    if (found === undefined && REQUIRED.includes(field)) throw new TypeError(`${kind}: ${field} is required`);
    const expected = found === undefined ? undefined : FIELDS[field](found);
    if (expected !== undefined)
      throw new TypeError(`${kind}: ${field} must be ${expected}, not ${JSON.stringify(found)}`);
  }
  if (given.get('realistic') === true && given.get('code') === 409)
    throw new TypeError('error: a realistic 409 is not forged; inject the fault "conflict"');
  return structuredClone({ ...Object.fromEntries(given), kind }) as Fault;
}

export const targetsUser = (fault: Fault): fault is AimedFault => 'user' in fault;

/** Returns a one-line description. `instances` names the resolved target, if it is known. */
export function describeFault(fault: Fault, instances?: string): string {
  const action = targetsUser(fault) ? `${fault.user}: ${describeAimed(fault)}` : describeOfInstances(fault, instances);
  return 'forMs' in fault ? `${action}, for ${seconds(fault.forMs ?? 0)}` : action;
}

function describeOfInstances(fault: Exclude<Fault, AimedFault>, instances: string | undefined): string {
  const given = ('target' in fault ? fault.target : undefined) ?? 'leader';
  const role = describeTarget(given);
  const target = instances === undefined ? role : typeof given === 'string' ? `${role} (${instances})` : instances;
  switch (fault.kind) {
    case 'kill':
    case 'freeze':
    case 'partition':
    case 'restart':
      return `${fault.kind} ${target}`;
    case 'fill-disk':
      return `fill the disk of ${target}`;
    case 'lose-quorum':
      return instances === undefined ? 'lose quorum' : `lose quorum (kill ${instances})`;
    case 'compact':
      return 'compact the store';
    case 'backup':
      return 'take a backup';
    case 'restore':
      return fault.bumpRevision === 0 ? 'restore the backup with its old revision' : 'restore the backup';
  }
}

function describeTarget(target: Target): string {
  if (typeof target === 'string') return { leader: 'the leader', follower: 'a follower', all: 'all masters' }[target];
  return `master ${[target].flat().join(', ')}`;
}

function describeAimed(fault: AimedFault): string {
  switch (fault.kind) {
    case 'lose-response':
      return `lose the response to ${requests(fault, 'write')}${fault.as === 'timeout' ? ' (timeout)' : ''}`;
    case 'after-write':
      return `call a hook after ${requests(fault, 'write')}`;
    case 'error':
      return `return ${fault.code} to ${requests(fault, fault.code === 409 ? 'update or patch' : 'request')}`;
    case 'conflict':
      return `write the object just before ${requests(fault, 'write')}`;
    case 'delay':
      return `delay ${requests(fault, 'request')}${by(fault.ms)}`;
    case 'delay-watch':
      return `delay the watches${objects(fault)}${by(fault.ms)}`;
    case 'cut-watch':
      return `cut the watches${objects(fault)}`;
    case 'expire-watch':
      return `expire the watches${objects(fault)}`;
    case 'stale-read':
      return `serve stale data to ${requests(fault, 'read')}`;
    case 'cut-off':
      return 'cut off from the cluster';
  }
}

function requests(match: Match & Count, otherwise: string): string {
  const { nth = 1, times = 1 } = match;
  const verb = [match.verb ?? otherwise].flat().join(' or ');
  if (times === 'always') return `every ${verb}${objects(match)}${nth === 1 ? '' : ` from #${nth}`}`;
  return `${verb} #${nth}${times === 1 ? '' : `-${nth + times - 1}`}${objects(match)}`;
}

function objects({ group, resource, subresource, namespace, name }: Match): string {
  const type = [[resource, group].filter(Boolean).join('.'), subresource].filter(Boolean).join('/');
  const what = [type, name].filter(Boolean).join(' ');
  return `${what === '' ? '' : ` of ${what}`}${namespace ? ` in ${namespace}` : ''}`;
}

const seconds = (ms: number): string => `${ms / 1000} s`;
const by = (ms: number | undefined): string => (ms === undefined ? '' : ` by ${seconds(ms)}`);
