import { ownText } from '../base/own-text.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { ActiveFault, FaultEvent, RecordedRequest } from './types.d.ts';

/** A request that is still being filled in. */
export type OpenRequest = { -readonly [Name in keyof RecordedRequest]: RecordedRequest[Name] };

/** The bounded record of requests and of fault events. Callers get copies. */
export class FaultRecord {
  /** In the order of the users' last requests. */
  readonly #requests = new Map<string, OpenRequest[]>();
  readonly #events: FaultEvent[] = [];
  readonly #listeners = new Set<(request: RecordedRequest) => void>();
  /** The first error of a hook or listener that has not been reported. */
  #failure: { readonly error: unknown } | undefined;

  /** Records a request, and replaces its texts with short copies. */
  add(request: OpenRequest): void {
    for (const [name, value] of Object.entries(request))
      if (typeof value === 'string')
        Object.assign(request, { [name]: ownText(value.slice(0, INJECT_LIMITS.recordedCharacters)) });
    const ofUser = this.#requests.get(request.user) ?? [];
    this.#requests.delete(request.user);
    this.#requests.set(request.user, ofUser);
    append(ofUser, request, INJECT_LIMITS.requestsPerUser);
    const [idlest] = this.#requests.keys();
    if (idlest !== undefined && this.#requests.size > INJECT_LIMITS.recordedUsers) this.#requests.delete(idlest);
  }

  requests(user: string | undefined): readonly RecordedRequest[] {
    const lists = user === undefined ? [...this.#requests.values()] : [this.#requests.get(user) ?? []];
    const kept = lists.flatMap((list) => list.slice(-INJECT_LIMITS.requestsPerUser));
    return kept.sort((a, b) => a.id - b.id).map((request) => ({ ...request }));
  }

  subscribe(listener: (request: RecordedRequest) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  publish(request: RecordedRequest): void {
    for (const listener of this.#listeners) void this.guarded(() => listener({ ...request }));
  }

  note(type: FaultEvent['type'], { id, fault, text }: ActiveFault, request?: number): void {
    const event = { atMs: Date.now(), type, id, fault, text, ...(request === undefined ? {} : { request }) };
    append(this.#events, event, INJECT_LIMITS.events);
  }

  events(): readonly FaultEvent[] {
    return this.#events.slice(-INJECT_LIMITS.events);
  }

  /** Runs work that has no caller to report to, such as a user's hook. `rethrow` reports its error. */
  async guarded(work: () => unknown): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#failure ??= { error };
    }
  }

  rethrow(): void {
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw failure.error;
  }
}

/** Appends an item and keeps at least the last `limit`. Older ones are dropped in batches, at constant average cost. */
function append<T>(list: T[], item: T, limit: number): void {
  if (list.push(item) > limit * 1.25) list.splice(0, list.length - limit);
}
