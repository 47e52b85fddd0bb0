import type { ControlPlaneFault } from '../fault-injection/types.d.ts';
import { count, objectOf, oneOf } from './replay-format.ts';
import type { JsonObject } from './state/entry.ts';
import { FAULT_KINDS } from './vocabulary.ts';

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
  kill: 'the leading master is killed',
  'lose-quorum': 'the control plane loses its quorum',
  compact: 'the store is compacted',
  freeze: 'the leading master freezes',
  restart: 'all masters restart',
  partition: 'the leading master is cut off from the others',
  'fill-disk': "the masters' disks are full",
  restore: 'a backup is taken, and restored a moment later,',
} satisfies Partial<Record<ControlPlaneFault['kind'], string>>;
export type Outage = keyof typeof OUTAGE_TEXTS;
export const OUTAGES = Object.keys(OUTAGE_TEXTS) as readonly Outage[];
/** A search does not take permissions away, but a replay file may. */
const CODES = [500, 429, 403] as const;

/** A watch that stalls at a write. The kind says how the stall ends. */
export interface Stall {
  readonly kind: keyof typeof ENDING_TEXTS;
  readonly at: Trigger;
  readonly resource: string;
  /** A later write that the watch misses too. */
  readonly through?: Trigger;
}

/** A fault, and the write at which it begins. */
export type Fault =
  | { readonly kind: 'kill' | 'lose-response' | 'conflict' | 'lose-lease' | 'freeze'; readonly at: Trigger }
  | { readonly kind: 'error'; readonly at: Trigger; readonly code: (typeof CODES)[number] }
  | Stall
  | { readonly kind: 'stale-read'; readonly at: Trigger; readonly resource: string }
  | { readonly kind: 'control-plane'; readonly at: Trigger; readonly outage: Outage };

/** Returns a phrase such as `the program's 2nd create of secrets in step 1`. */
export function describeTrigger({ step, by, verb, resource, nth, object }: Trigger): string {
  const suffix = nth % 100 >= 11 && nth % 100 <= 13 ? 'th' : (['th', 'st', 'nd', 'rd'][nth % 10] ?? 'th');
  return `the ${by}'s ${nth === 1 ? '' : `${nth}${suffix} `}${verb} of ${resource} ${step === 0 ? 'at its start' : `in step ${step}`}${object ? ` (${object})` : ''}`;
}

export const ENDING_TEXTS = {
  'expire-watch': 'ends with 410 Gone',
  'delay-watch': 'catches up',
  'cut-watch': 'is cut',
} as const;

/** Returns the name of a fault, as `--faults` takes it, and its description. */
export const labelOf = (fault: Fault): string => `${fault.kind}: ${describeFault(fault)}`;

/** Returns one sentence, without a full stop. */
export function describeFault(fault: Fault): string {
  const write = describeTrigger(fault.at);
  switch (fault.kind) {
    case 'kill':
      return `SIGKILL right after ${write}`;
    case 'lose-response':
      return `${write} succeeds, but the response is lost`;
    case 'error':
      return `${write} fails with ${fault.code}`;
    case 'conflict':
      return `${write} fails with 409 after a concurrent write`;
    case 'lose-lease':
      return `the leader cannot renew its lease, from step ${fault.at.step} on`;
    case 'freeze':
      return `the leader freezes after ${write}, until the workload ends`;
    case 'delay-watch':
    case 'expire-watch':
    case 'cut-watch': {
      const through = fault.through === undefined ? '' : ` through ${describeTrigger(fault.through)}`;
      return `the watch of ${fault.resource} stalls from ${write}${through}, then ${ENDING_TEXTS[fault.kind]}`;
    }
    case 'stale-read':
      return `after the workload, the program restarts and lists ${fault.resource} as they were right after ${write}`;
    case 'control-plane':
      return `${OUTAGE_TEXTS[fault.outage]} at ${write}`;
  }
}

/** Checks a fault of a replay file. Errors: TypeError that names the field. */
export function parseFault(fields: JsonObject, steps: number): Fault {
  const kind = oneOf(fields, 'kind', FAULT_KINDS);
  const at = parseTrigger(objectOf(fields['at'], '"at"'), steps);
  switch (kind) {
    case 'kill':
    case 'lose-response':
    case 'conflict':
    case 'lose-lease':
    case 'freeze':
      return { kind, at };
    case 'error':
      return { kind, at, code: oneOf(fields, 'code', CODES) };
    case 'delay-watch':
    case 'expire-watch':
    case 'cut-watch': {
      const { through } = fields;
      const until = through === undefined ? {} : { through: parseTrigger(objectOf(through, '"through"'), steps) };
      return { kind, at, resource: word(fields, 'resource'), ...until };
    }
    case 'stale-read':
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
    nth: count(fields, 'nth'),
    ...(counts !== undefined && { counts: oneOf(fields, 'counts', ['changes'] as const) }),
    ...(typeof name === 'string' && { name }),
    ...(isConditional === true && { isConditional }),
    ...(typeof object === 'string' && { object }),
  };
}

function word(fields: JsonObject, name: string): string {
  const value = fields[name];
  if (typeof value !== 'string' || value === '') throw new TypeError(`"${name}" must be a string that is not empty`);
  return value.toLowerCase();
}
