import { LOST_RESPONSE } from '../fault-injection/catalogue.ts';
import { isObject, type Json, type JsonObject } from './state/entry.ts';

/** The nth request with this verb and resource that one side sends during a step. Reads count once per object. */
export interface Trigger {
  /** The number of the `--workload` command, or 0 for the start of the program. */
  readonly step: number;
  readonly by: 'program' | 'workload';
  readonly verb: string;
  /** With its subresource, if any: `databases/status`. */
  readonly resource: string;
  readonly nth: number;
  /** If set, `nth` skips the requests that fail or change nothing, whose number depends on timing. */
  readonly counts?: 'changes';
  /** If set, a fault that begins before the write waits for a request with this name. */
  readonly name?: string;
  /** Whether the write depended on its object's resourceVersion. */
  readonly isConditional?: true;
  /** The object that was written, for readers. */
  readonly object?: string;
}

/** Returns a text that is equal for the same write or fault in every run. */
export const identityOf = (value: Trigger | Fault): string =>
  JSON.stringify(value, (field, part: unknown) =>
    ['name', 'object', 'isConditional'].includes(field) ? undefined : part,
  );

/** In the order in which a search tries them. */
const OUTAGE_TEXTS = {
  'kill-leader': 'the leading master is killed',
  'lose-quorum': 'the control plane loses its quorum',
  compact: 'the store is compacted',
  'freeze-leader': 'the leading master freezes',
  'restart-all': 'all masters restart',
  'partition-leader': 'the leading master is cut off from the others',
  'fill-disk': "the masters' disks are full",
  restore: 'a backup is taken, and restored a moment later,',
};
export type Outage = keyof typeof OUTAGE_TEXTS;
export const OUTAGES = Object.keys(OUTAGE_TEXTS) as readonly Outage[];
export const REJECTIONS = [500, 409, 429] as const;
/** A search does not take permissions away, but a replay file may. */
const STATUSES = [...REJECTIONS, 403] as const;
const WATCH_ENDINGS = ['expire', 'deliver', 'cut'] as const;

/** A fault, and the write at which it begins. */
export type Fault = { readonly at: Trigger } & (
  | { readonly kind: 'kill' | 'lose-response' | 'lose-lease' | 'freeze' }
  | { readonly kind: 'reject'; readonly status: (typeof STATUSES)[number] }
  | {
      readonly kind: 'hold-watch';
      readonly resource: string;
      readonly ending: (typeof WATCH_ENDINGS)[number];
      /** A later write that the watch misses too. */
      readonly through?: Trigger;
    }
  | { readonly kind: 'stale-list'; readonly resource: string }
  | { readonly kind: 'control-plane'; readonly outage: Outage }
);

/** Returns a phrase such as `the program's 2nd create of secrets in step 1`. */
export function describeTrigger({ step, by, verb, resource, nth, object }: Trigger): string {
  const suffix = nth % 100 >= 11 && nth % 100 <= 13 ? 'th' : (['th', 'st', 'nd', 'rd'][nth % 10] ?? 'th');
  return `the ${by}'s ${nth === 1 ? '' : `${nth}${suffix} `}${verb} of ${resource} ${step === 0 ? 'at its start' : `in step ${step}`}${object ? ` (${object})` : ''}`;
}

export const ENDING_TEXTS = { expire: 'ends with 410 Gone', deliver: 'catches up', cut: 'is cut' } as const;

/** Returns one sentence, without a full stop. */
export function describeFault(fault: Fault): string {
  const write = describeTrigger(fault.at);
  switch (fault.kind) {
    case 'kill':
      return `SIGKILL right after ${write}`;
    case 'lose-response':
      return `${write} succeeds, but the response is lost`;
    case 'reject':
      return `${write} fails with ${fault.status}${fault.status === 409 ? ' after a concurrent write' : ''}`;
    case 'lose-lease':
      return `the leader cannot renew its lease, from step ${fault.at.step} on`;
    case 'freeze':
      return `the leader freezes after ${write}, until the workload ends`;
    case 'hold-watch': {
      const through = fault.through === undefined ? '' : ` through ${describeTrigger(fault.through)}`;
      return `the watch of ${fault.resource} stalls from ${write}${through}, then ${ENDING_TEXTS[fault.ending]}`;
    }
    case 'stale-list':
      return `after the workload, the program restarts and lists ${fault.resource} as they were right after ${write}`;
    case 'control-plane':
      return `${OUTAGE_TEXTS[fault.outage]} at ${write}`;
  }
}

const KINDS = [
  'kill',
  'lose-response',
  'reject',
  'lose-lease',
  'freeze',
  'hold-watch',
  'stale-list',
  'control-plane',
] as const;

/** Checks a fault of a replay file. Errors: TypeError that names the field. */
export function parseFault(value: Json, steps: number): Fault {
  const fields = objectOf(value, 'a fault');
  const kind = fields['kind'] === LOST_RESPONSE ? 'lose-response' : oneOf(fields, 'kind', KINDS);
  const at = parseTrigger(objectOf(fields['at'], '"at"'), steps);
  switch (kind) {
    case 'kill':
    case 'lose-response':
    case 'lose-lease':
    case 'freeze':
      return { kind, at };
    case 'reject':
      return { kind, at, status: oneOf(fields, 'status', STATUSES) };
    case 'hold-watch': {
      const { through } = fields;
      const until = through === undefined ? {} : { through: parseTrigger(objectOf(through, '"through"'), steps) };
      return { kind, at, resource: word(fields, 'resource'), ending: oneOf(fields, 'ending', WATCH_ENDINGS), ...until };
    }
    case 'stale-list':
      return { kind, at, resource: word(fields, 'resource') };
    case 'control-plane':
      return { kind, at, outage: oneOf(fields, 'outage', OUTAGES) };
  }
}

function parseTrigger(fields: JsonObject, steps: number): Trigger {
  const { counts, name, isConditional, object } = fields;
  return {
    step: count(fields, 'step', [0, steps]),
    by: oneOf(fields, 'by', ['program', 'workload'] as const),
    verb: word(fields, 'verb'),
    resource: word(fields, 'resource'),
    nth: count(fields, 'nth', [1, 1_000_000]),
    ...(counts !== undefined && { counts: oneOf(fields, 'counts', ['changes'] as const) }),
    ...(typeof name === 'string' && { name }),
    ...(isConditional === true && { isConditional }),
    ...(typeof object === 'string' && { object }),
  };
}

function objectOf(value: Json | undefined, what: string): JsonObject {
  if (!isObject(value)) throw new TypeError(`${what} must be an object`);
  return value;
}

function oneOf<T extends string | number>(fields: JsonObject, name: string, allowed: readonly T[]): T {
  const found = allowed.find((one) => String(one) === String(fields[name]).toLowerCase());
  if (found === undefined) throw new TypeError(`"${name}" must be one of ${allowed.join(', ')}`);
  return found;
}

function word(fields: JsonObject, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string' || value === '') throw new TypeError(`"${name}" must be a string that is not empty`);
  return value.toLowerCase();
}

function count(fields: JsonObject, name: string, [min, max]: readonly [number, number]): number {
  const value = fields[name];
  if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max)
    throw new TypeError(`"${name}" must be a whole number from ${min} to ${max}`);
  return value;
}
