import type { Event } from '../../apiserver/api/core/event.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { listAll } from '../../kube-client/list.ts';
import { createIdleTimer } from '../host/wait.ts';
import { findPodError } from '../nodes/pod-state.ts';
import type { CheckApi } from './api.ts';
import { CHECK_LIMITS } from './limits.ts';
import type { Start } from './model.ts';

/** The last observed state of a Pod of the check. */
export interface PodObservation extends Start {
  readonly pod: Pod;
  readonly hasBegunPull: boolean;
}

interface Wait {
  readonly timeoutMs: number;
  /** How long an error may last. */
  readonly patienceMs: number;
  isDone(observation: PodObservation): boolean;
  onError(error: string): void;
}

interface Listing {
  readonly pods: ReadonlyMap<string | undefined, Pod>;
  /** By the name of their Pod. */
  readonly events: ReadonlyMap<string | undefined, readonly Event[]>;
}

/** Follows the Pods of one namespace. All waits share each list. */
export class PodPoller {
  readonly #api: CheckApi;
  readonly #path: string;
  readonly #signal: AbortSignal;
  #next: Promise<Listing> | undefined;
  #count = 0;

  constructor(api: CheckApi, { path, signal }: { readonly path: string; readonly signal: AbortSignal }) {
    this.#api = api;
    this.#path = path;
    this.#signal = signal;
  }

  /** Waits until a Pod is done, has failed or is stuck. Errors: StatusError; the signal's reason. */
  async follow(created: Pod, { timeoutMs, patienceMs, isDone, onError }: Wait): Promise<PodObservation> {
    const { name } = created.metadata;
    const untilMs = nodeClock.nowMs() + timeoutMs;
    const idleMs = createIdleTimer(nodeClock);
    this.#count++;
    for (;;) {
      const { pods, events } = await (this.#next ??= this.#list());
      const pod = pods.get(name);
      if (pod === undefined) return { ...observe(created, []), error: 'another client has deleted the Pod' };
      const observation = observe(pod, events.get(name) ?? []);
      if (isDone(observation) || pod.status.phase === 'Failed' || nodeClock.nowMs() > untilMs) return observation;
      const { error, stage } = observation;
      if (error !== undefined) onError(error);
      const stuckMs = idleMs(error === undefined ? stage : 'error');
      if (error !== undefined && stuckMs > patienceMs) return observation;
      if ((stage === 'created' || stage === 'assigned') && stuckMs > timeoutMs / 3) return observation;
    }
  }

  async #list(): Promise<Listing> {
    await sleep(nodeClock, CHECK_LIMITS.pollMs + this.#count * CHECK_LIMITS.pollPerPodMs, this.#signal);
    this.#signal.throwIfAborted();
    // A Pod that is created from now on may be missing from this list.
    this.#next = undefined;
    const pods = await listAll<Pod>(this.#api.read, `${this.#path}/pods`);
    const events = new Map<string | undefined, Event[]>();
    for (const event of await listAll<Event>(this.#api.read, `${this.#path}/events`))
      events.set(event.involvedObject.name, [...(events.get(event.involvedObject.name) ?? []), event]);
    return { pods: new Map(pods.map((pod) => [pod.metadata.name, pod])), events };
  }
}

function observe(pod: Pod, events: readonly Event[]): PodObservation {
  const reasons = events.map(({ reason }) => reason);
  return {
    pod,
    stage: stageOf(pod, reasons),
    error: findPodError(pod, events),
    hasBegunPull: reasons.includes('Pulling'),
  };
}

function stageOf({ spec, status }: Pod, reasons: readonly (string | undefined)[]): Start['stage'] {
  if (status.phase === 'Succeeded' || (status.phase === 'Running' && status.podIP)) return 'running';
  if (reasons.includes('Pulling') && !reasons.includes('Pulled')) return 'pulling';
  if (status.startTime) return 'accepted';
  return spec.nodeName ? 'assigned' : 'created';
}
