import type { NamedSetting } from '../../config/describe.ts';
import type { Table, ValuesOf } from '../../config/setting.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { Values } from '../../config/values.ts';
import type { Field } from '../../fault-injection/catalogue.ts';

/** The flag of `keelson chaos inject` for each field of a fault. */
export const FAULT_FLAGS: Readonly<Record<Field, NamedSetting>> = {
  target: {
    name: 'target',
    type: 'text',
    value: 'WHICH',
    help: 'leader, follower, all, or names such as m1,m3 (default: leader)',
  },
  forMs: { name: 'for', type: 'duration', help: 'heal the fault after this time (default: never)' },
  bumpRevision: {
    name: 'bump-revision',
    type: 'text',
    value: 'N',
    help: 'add this to the revision; with 0, revisions go backwards (default: 1000000000)',
  },
  user: {
    name: 'user',
    type: 'text',
    value: 'NAME',
    help: 'the user name in Kubernetes, or that of etcd-endpoints (required)',
  },
  verb: {
    name: 'verb',
    type: 'list',
    value: 'VERBS',
    help: 'only these Kubernetes verbs or etcd methods, or read or write',
  },
  group: { name: 'group', type: 'text', value: 'GROUP', help: 'only this API group' },
  resource: { name: 'resource', type: 'text', value: 'PLURAL', help: 'only this resource, such as pods' },
  subresource: {
    name: 'subresource',
    type: 'text',
    value: 'NAME',
    help: "only this subresource; '' is the object itself",
  },
  namespace: { name: 'namespace', type: 'text', value: 'NAME', help: 'only this namespace' },
  name: {
    name: 'name',
    type: 'text',
    value: 'NAME',
    help: 'only this object or etcd key; a trailing * matches any suffix',
  },
  nth: { name: 'nth', type: 'text', value: 'N', help: 'the first matching request that is hit (default: 1)' },
  times: {
    name: 'times',
    type: 'text',
    value: 'N',
    help: 'how many matching requests are hit, or always (default: 1)',
  },
  as: { name: 'as', type: 'text', value: 'HOW', help: 'what the client sees: reset or timeout (default: reset)' },
  code: { name: 'code', type: 'text', value: 'CODE', help: '403, 409, 429, 500, 503 or 504 (required)' },
  retryAfterSeconds: {
    name: 'retry-after',
    type: 'text',
    value: 'SECONDS',
    help: 'the Retry-After of a 429 (default: 1)',
  },
  realistic: {
    name: 'realistic',
    type: 'switch',
    help: 'hit only requests that a real server can answer with this code, and send its response',
  },
  ms: { name: 'by', type: 'duration', help: 'the delay (default: until the fault is healed)' },
  revision: { name: 'revision', type: 'text', value: 'N', help: 'the revision to serve (default: the current one)' },
};

const NUMBERS: readonly Field[] = ['bumpRevision', 'nth', 'times', 'code', 'retryAfterSeconds', 'revision'];

/** Returns the value of a field for `parseFault`, or undefined if its flag is not given. Errors: UsageError. */
export function faultField(flags: Values<ValuesOf<Table>>, field: Field): unknown {
  const { name } = FAULT_FLAGS[field];
  if (!flags.has(name)) return undefined;
  const text = flags.textOf(name);
  if (field === 'forMs' || field === 'ms') return Math.round(Number(flags.get(name)));
  if (field === 'realistic') return flags.get(name);
  if (field === 'verb') return text.split(',');
  if (field === 'target') return ['leader', 'follower', 'all'].includes(text) ? text : text.split(',').map(indexOf);
  return NUMBERS.includes(field) && /^\d+$/.test(text) ? Number(text) : text;
}

function indexOf(name: string): number {
  if (/^m[1-9]\d*$/.test(name)) return Number(name.slice(1)) - 1;
  throw new UsageError(`invalid value "${name}" for --target: must be leader, follower, all, or names such as m1,m3`);
}
