import type { AimedFault } from './catalogue.ts';
import type { RequestFacts } from './link.ts';
import { canFailWith } from './possible-errors.ts';
import type { ActiveFault, Count, FaultHook, Match } from './types.d.ts';

/** One injected client fault: which requests it hits, and how far it has got. */
export class Aim implements ActiveFault {
  readonly id: number;
  readonly fault: AimedFault;
  readonly text: string;
  readonly masters: readonly number[] = [];
  readonly onFired: FaultHook | undefined;
  warning?: string;
  fired = 0;
  isHealed = false;
  /** The number of requests that wait because of this fault. */
  holding = 0;
  /** For `expire-watch`, the resources that the user has not listed again. */
  readonly expired = new Set<string>();
  #matches = 0;

  constructor({ id, text }: { id: number; text: string }, fault: AimedFault, onFired: FaultHook | undefined) {
    this.id = id;
    this.text = text;
    this.fault = fault;
    this.onFired = onFired;
  }

  /** Whether it can have no further effect. */
  get isSpent(): boolean {
    const { kind } = this.fault;
    if (kind === 'cut-off' || kind === 'delay-watch') return false;
    const { times = 1 } = this.#selector;
    return times !== 'always' && this.fired >= times && this.holding === 0 && this.expired.size === 0;
  }

  get #selector(): Match & Count {
    return this.fault.kind === 'cut-off' ? {} : this.fault;
  }

  matches(request: RequestFacts): boolean {
    const match = this.#selector;
    const { name } = match;
    return (
      request.user === this.fault.user &&
      this.#canHit(request) &&
      this.#matchesVerb(request) &&
      EXACT.every((field) => match[field] === undefined || match[field] === request[field]) &&
      (name === undefined || (name.endsWith('*') ? request.name.startsWith(name.slice(0, -1)) : name === request.name))
    );
  }

  /** Counts the request if it matches, and reports whether it is hit. */
  counts(request: RequestFacts): boolean {
    if (!this.matches(request)) return false;
    const { nth = 1, times = 1 } = this.#selector;
    const place = ++this.#matches - nth;
    return place >= 0 && (times === 'always' || place < times);
  }

  #canHit(request: RequestFacts): boolean {
    const { fault } = this;
    if (fault.kind === 'conflict') return request.key !== undefined;
    return fault.kind !== 'error' || fault.realistic !== true || canFailWith(fault.code, request);
  }

  #matchesVerb({ api, verb, isWrite }: RequestFacts): boolean {
    const isConflict = this.fault.kind === 'error' && this.fault.code === 409;
    // Reads never conflict, and etcd reports a conflict as a failed comparison, not as an error.
    if (isConflict && (api === 'etcd' || !isWrite)) return false;
    const wanted = this.#selector.verb ?? (isConflict ? ['update', 'patch'] : undefined);
    return wanted === undefined || [wanted].flat().some((one) => one === verb || one === (isWrite ? 'write' : 'read'));
  }
}

const EXACT = ['group', 'resource', 'subresource', 'namespace'] as const;
