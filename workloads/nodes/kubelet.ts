import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { type Node, node as nodeShape } from '../../apiserver/api/core/node.ts';
import { type Pod, type PodStatus, pod as podShape } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import type { Tools, Written } from '../../apiserver/controller-api/record.ts';
import { hasEnded } from '../controllers/core/pod-state.ts';
import { Addresses, hostIpOf, podIpOf } from './addresses.ts';
import { Allocations, type Rejection } from './allocations.ts';
import { Commands } from './commands.ts';
import { subPathFailure } from './environment.ts';
import type { SimulatedNode } from './node-objects.ts';
import { containerEvents, mountEvents, warning } from './pod-events.ts';
import { type Circumstances, lifeAt, stopped } from './pod-life.ts';
import { environmentFailure, mountFailure } from './pod-needs.ts';
import type { PodLocation } from './pod-status.ts';
import { asAllocated, mayBeResized, resizeEvents, withResizeCondition } from './resize.ts';
import { behaviourOf, ignoresMissing } from './simulation.ts';

/** The means of one pass over a Pod. */
export interface Pass {
  readonly tools: Tools;
  /** Requests another pass when a ConfigMap or Secret of the Pod's namespace changes. */
  readonly awaitSources: () => void;
  /** Requests another pass when the node has more free resources. */
  readonly awaitResources: () => void;
  /** Called when the Pod has a new size, which may free resources. */
  readonly onResized: () => void;
}

/** The kubelet of one simulated node. Its state follows from the Pods, so another server can take over. */
export class Kubelet {
  readonly #node: SimulatedNode;
  readonly #addresses = new Addresses();
  readonly #allocations = new Allocations();
  readonly #commands = new Commands();
  /** The exact times at which pending Pods reached this node, by UID. Timestamps have whole seconds. */
  readonly #acceptedMs = new Map<string | undefined, number>();
  /** The same for the start of containers, while their Pod is going to change by itself. */
  readonly #startedMs = new Map<string | undefined, Map<string | undefined, number>>();
  /** The same for the deletion of terminating Pods. */
  readonly #deletedMs = new Map<string | undefined, number>();

  constructor(node: SimulatedNode) {
    this.#node = node;
  }

  /** Notes the current state of a Pod. Returns true if that frees resources. */
  observe(pod: Pod, { isGone, nowMs }: { readonly isGone: boolean; readonly nowMs: number }): boolean {
    const { metadata, status } = pod;
    if (isGone || status.phase !== 'Pending') this.#acceptedMs.delete(metadata.uid);
    if (isGone || hasEnded(pod)) return this.release(pod);
    if (!status.startTime) this.#arrive(pod, nowMs);
    this.adopt(pod);
    return false;
  }

  /** Takes over the address and the resources in a Pod's status, unless the Pod has some here. */
  adopt(pod: Pod): void {
    if (hasEnded(pod)) return;
    if (pod.status.podIP) this.#addresses.of(pod);
    if (pod.status.startTime && !this.#allocations.has(pod)) this.#allocations.set(asAllocated(pod));
  }

  /** Forgets a Pod. Returns true if that frees resources. */
  release(pod: Pod): boolean {
    const { uid = '' } = pod.metadata;
    this.#startedMs.delete(uid);
    this.#deletedMs.delete(uid);
    this.#commands.release(uid);
    this.#addresses.release(uid);
    return this.#allocations.release(pod);
  }

  /** Accepts or rejects a new Pod, and advances the status of an accepted one. */
  async run(pod: Pod, pass: Pass): Promise<void> {
    const { tools } = pass;
    const node = tools.get(nodeShape, '', this.#node.name);
    if (!this.#allocations.has(pod) && this.#accept(pod, node, tools) !== undefined) {
      // The cached node may lack a label that another scheduler has already seen.
      const current = await tools.live(nodeShape, '', this.#node.name);
      const cached = tools.get(podShape, pod.metadata.namespace ?? '', pod.metadata.name ?? '');
      if (cached?.metadata.resourceVersion !== pod.metadata.resourceVersion) return;
      const rejection = this.#accept(pod, current, tools);
      if (rejection !== undefined) return reject(tools, pod, rejection);
    }
    const isChanged = Boolean(pod.status.startTime) && mayBeResized(pod);
    const shortage = isChanged ? this.#resize(pod, node, pass) : undefined;
    const startedMs = this.#startedMs.get(pod.metadata.uid) ?? new Map<string | undefined, number>();
    const when = { ...this.#circumstances(pod, pass), startedMs, nowMs: tools.clock.wallMs() };
    const momentOf = (one: Pod): ReturnType<typeof lifeAt> => {
      const { status, nextMs } = lifeAt(shortage === undefined ? one : asAllocated(one), behaviourOf(one), when);
      return { status: withResizeCondition(one, status, { shortage, nowMs: when.nowMs }), nextMs };
    };
    const { status, nextMs } = momentOf(pod);
    if (nextMs === undefined) this.#startedMs.delete(pod.metadata.uid);
    else {
      this.#startedMs.set(pod.metadata.uid, startedMs);
      tools.again(nextMs);
    }
    if (same(status, pod.status)) return;
    // A newer spec gets a pass of its own, which checks that it fits.
    const isCurrent = ({ metadata }: Written): boolean => metadata.generation === pod.metadata.generation;
    if (!isCurrent(await changeStatus(tools, pod, (one) => (isCurrent(one) ? momentOf(one).status : one.status))))
      return;
    for (const event of [...(isChanged ? resizeEvents(pod, shortage) : []), ...containerEvents(pod, status)])
      tools.event(pod, event);
  }

  /** Terminates a deleted Pod within its grace period, and then removes the object. */
  async end(pod: Pod, tools: Tools): Promise<void> {
    const { uid, deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = pod.metadata;
    const graceMs = Number(deletionGracePeriodSeconds) * 1000;
    if (!hasEnded(pod)) {
      const when = { place: this.#placeOf(pod), nowMs: tools.clock.wallMs() };
      const dueMs = Date.parse(deletionTimestamp ?? '') || when.nowMs;
      const deletedMs = this.#deletedMs.get(uid) ?? Math.min(when.nowMs, dueMs - graceMs + 999);
      this.#deletedMs.set(uid, deletedMs);
      const leftMs = Math.min(graceMs, behaviourOf(pod).stopMs) - tools.ageMs(pod, deletedMs);
      if (leftMs > 0) return tools.again(leftMs);
      if (finalizers.length > 0) await changeStatus(tools, pod, (one) => stopped(one, when));
    }
    if (graceMs > 0 || finalizers.length === 0) await tools.remove(podShape, pod, { gracePeriodSeconds: 0 });
  }

  /** Notes that the node is off, so that a new Pod's start begins only when it is on again. */
  postpone({ metadata, status }: Pod): void {
    if (!status.startTime) this.#acceptedMs.delete(metadata.uid);
  }

  #arrive({ metadata: { uid } }: Pod, nowMs: number): void {
    if (!this.#acceptedMs.has(uid)) this.#acceptedMs.set(uid, nowMs);
  }

  #accept(pod: Pod, node: Node | undefined, { clock }: Tools): Rejection | undefined {
    const rejection = node && this.#allocations.rejectionOf(pod, node);
    if (rejection !== undefined) return rejection;
    this.#allocations.set(pod);
    this.#arrive(pod, clock.wallMs());
    return undefined;
  }

  /** Allocates the resources in a Pod's spec, or returns the reason why they do not fit. */
  #resize(pod: Pod, node: Node | undefined, pass: Pass): string | undefined {
    const isResized = !same(asAllocated(pod).spec, pod.spec);
    const shortage = isResized && node !== undefined ? this.#allocations.shortageOf(pod, node) : undefined;
    if (shortage !== undefined) {
      pass.awaitResources();
      return shortage.message;
    }
    this.#allocations.set(pod);
    pass.onResized();
    return undefined;
  }

  #circumstances(pod: Pod, { tools, awaitSources }: Pass): Omit<Circumstances, 'nowMs'> {
    const unlessIgnored = (failure: string | undefined): string | undefined => {
      if (failure === undefined) return undefined;
      if (ignoresMissing(pod) ?? ignoresMissing(tools.get(namespaceShape, '', pod.metadata.namespace ?? '')))
        return undefined;
      awaitSources();
      return failure;
    };
    return {
      place: this.#placeOf(pod),
      ageMs: (timeMs) => tools.ageMs(pod, timeMs),
      outcomeOf: this.#commands.outcomeOf,
      entryPointMs: this.#node.entryPointMs,
      acceptedMs: this.#acceptedMs.get(pod.metadata.uid),
      canMount: () => {
        const failure = unlessIgnored(mountFailure(tools, pod));
        for (const event of failure === undefined ? [] : mountEvents(pod, failure)) tools.event(pod, event);
        return failure === undefined;
      },
      configError: (container: Container) =>
        unlessIgnored(environmentFailure(tools, pod, container)) ?? subPathFailure(pod, container),
    };
  }

  #placeOf(pod: Pod): PodLocation {
    const { index, isForked, hostIP = hostIpOf(index) } = this.#node;
    const podIP = podIpOf(index, this.#addresses.of(pod));
    return isForked ? { hostIP: pod.status.hostIP || hostIP, podIP: pod.status.podIP || podIP } : { hostIP, podIP };
  }
}

/** Source: pkg/kubelet/kubelet.go rejectPod. */
async function reject(tools: Tools, pod: Pod, { reason, message }: Rejection): Promise<void> {
  const { generation } = pod.metadata;
  await changeStatus(tools, pod, ({ status }) => ({
    ...status,
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    phase: 'Failed',
    reason,
    message: `Pod was rejected: ${message}`,
    startTime: timestamp(tools.clock.wallMs()),
  }));
  tools.event(pod, warning(reason, message));
}

/**
 * Updates the status, computing `next` from the stored Pod. Other writers add conditions, such as those of readiness
 * gates, and a terminal state that they wrote is kept.
 */
function changeStatus(tools: Tools, pod: Pod, next: (stored: Pod) => PodStatus): Promise<Written> {
  const change = (draft: Pod): void => {
    if (!hasEnded(draft)) draft.status = next(draft);
  };
  return tools.update<Pod>(podShape, pod, change, { subresource: 'status', isBrief: true });
}
