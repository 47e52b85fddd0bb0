import { clusterTrustBundle } from '../../apiserver/api/certificates/cluster-trust-bundle.ts';
import { configMap as configMapShape } from '../../apiserver/api/core/config-map.ts';
import { namespace as namespaceShape } from '../../apiserver/api/core/namespace.ts';
import { node as nodeShape } from '../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { secret as secretShape } from '../../apiserver/api/core/secret.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import { isNotFound, unless } from '../../apiserver/controller-api/calls.ts';
import type { Change, Informer } from '../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/controller-api/record.ts';
import {
  ALL,
  ifServed,
  type Key,
  keyOf,
  prepared,
  related,
  relatedByName,
  relatedInSlices,
  type Watch,
} from '../../apiserver/controller-api/watches.ts';
import type { Clock } from '../../io/interfaces.ts';
import { hasEnded } from '../controllers/core/pod-state.ts';
import { type ForkSettings, isAsCopied } from './fork.ts';
import { Kubelet } from './kubelet.ts';
import { NODE_LIMITS } from './limits.ts';
import type { SimulatedNode } from './node-objects.ts';
import { warning } from './pod-events.ts';
import { annotate, annotationProblems, needsAnnotations } from './pod-settings.ts';
import { isOff } from './simulation.ts';
import { SimulationFile } from './simulation-file.ts';
import type { SimulationRule } from './simulation-rules.ts';
import { WaitingPods } from './waiting-pods.ts';

/** Passes each Pod of a simulated node to that node's kubelet. `path` names the simulation file. */
export function podRunner(
  nodes: readonly SimulatedNode[],
  clock: Clock,
  path?: string,
  fork?: ForkSettings,
): ControllerRecord {
  const runner = new PodRunner(nodes, clock, { file: path === undefined ? undefined : new SimulationFile(path), fork });
  return defineController({
    name: 'simulated-pods',
    component: 'kubelet',
    concurrency: NODE_LIMITS.podsAtOnce,
    watches: runner.watches(),
    reconcile: (key, tools) => runner.reconcile(key, tools),
  });
}

/** The topics that Pods wait for. */
const sourcesIn = (namespace: string): string => `sources/${namespace}`;
const powerOf = (node: string): string => `power/${node}`;
const resourcesOf = (node: string): string => `resources/${node}`;

class PodRunner {
  readonly #kubelets: Map<string | undefined, Kubelet>;
  readonly #fork: ForkSettings | undefined;
  readonly #clock: Clock;
  readonly #file: SimulationFile | undefined;
  readonly #waiting = new WaitingPods();
  #wake: (key: Key) => void = () => undefined;
  /** The rules that all Pods were woken for, and the last problem of the file that was logged. */
  #applied: readonly SimulationRule[] | undefined;
  #logged: string | undefined;

  constructor(
    nodes: readonly SimulatedNode[],
    clock: Clock,
    { file, fork }: { readonly file: SimulationFile | undefined; readonly fork: ForkSettings | undefined },
  ) {
    this.#clock = clock;
    this.#kubelets = new Map(nodes.map((node) => [node.name, new Kubelet(node)]));
    this.#file = file;
    this.#fork = fork;
  }

  /** A fork also simulates the Nodes that its user adds. */
  #kubeletOf(name: string | undefined): Kubelet | undefined {
    if (this.#fork !== undefined && name && !this.#kubelets.has(name))
      this.#kubelets.set(name, new Kubelet({ name, index: this.#kubelets.size + 1, isForked: true }));
    return this.#kubelets.get(name);
  }

  watches(): readonly Watch[] {
    const needingSources = (namespace: string): readonly Key[] => this.#waiting.of(sourcesIn(namespace));
    const podChanges = relatedInSlices(podShape, (pod, _, change) => [
      ...this.#observe(pod, change),
      ...(pod === change.now && this.#kubeletOf(pod.spec.nodeName) ? [keyOf(pod)] : []),
    ]);
    return [
      // The kubelets learn of all existing Pods before the first one is reconciled.
      prepared(podChanges, podShape, (pods) => this.#adopt(pods)),
      () => ({ ready: async () => {}, start: (add) => this.#start(add) }),
      related(nodeShape, ({ metadata: { name = '' } }, _, { now, before }) => [
        ...(isOff(now) ? [] : this.#waiting.of(powerOf(name))),
        ...(same(now?.status.allocatable, before?.status.allocatable) ? [] : this.#waiting.of(resourcesOf(name))),
      ]),
      relatedByName(namespaceShape, ({ name }) => needingSources(name)),
      relatedByName(configMapShape, ({ namespace }) => needingSources(namespace)),
      relatedByName(secretShape, ({ namespace }) => needingSources(namespace)),
      ifServed(
        relatedByName(clusterTrustBundle, (_, caches) =>
          (caches.of(namespaceShape)?.cache.listReadable() ?? []).flatMap(({ name }) => needingSources(name)),
        ),
      ),
    ];
  }

  #start(add: (key: Key) => void): () => void {
    this.#wake = add;
    if (this.#file !== undefined) add(ALL);
    return () => undefined;
  }

  /** Follows the addresses and resources that the kubelets of another server assign. */
  #adopt(pods: Informer<Pod>): () => void {
    for (const pod of pods.list()) this.#kubeletOf(pod.spec.nodeName)?.adopt(pod);
    return pods.listen(({ now, before }) => {
      if (before !== undefined) this.#kubeletOf(before.spec.nodeName)?.release(before);
      if (now !== undefined) this.#kubeletOf(now.spec.nodeName)?.adopt(now);
    });
  }

  /** Returns the Pods that may now fit their node. */
  #observe(pod: Pod, { now }: Change<Pod>): readonly Key[] {
    const isGone = now?.metadata.uid !== pod.metadata.uid || now === undefined;
    if (!isGone && pod !== now) return [];
    if (isGone) this.#waiting.remove(keyOf(pod));
    const { nodeName = '' } = pod.spec;
    return this.#kubeletOf(nodeName)?.observe(pod, { isGone, nowMs: this.#clock.wallMs() })
      ? this.#waiting.of(resourcesOf(nodeName))
      : [];
  }

  async reconcile(key: Key, tools: Tools): Promise<void> {
    if (key.namespace === ALL.namespace) return this.#followFile(tools);
    this.#waiting.remove(key);
    const pod = tools.get(podShape, key.namespace, key.name);
    const kubelet = this.#kubeletOf(pod?.spec.nodeName);
    if (pod === undefined || kubelet === undefined) return;
    const { nodeName = '' } = pod.spec;
    const node = tools.get(nodeShape, '', nodeName);
    if (isOff(node) || (this.#fork !== undefined && node === undefined)) {
      kubelet.postpone(pod);
      return this.#waiting.add(key, powerOf(nodeName));
    }
    if (pod.metadata.deletionTimestamp) await unless(kubelet.end(pod, tools), isNotFound);
    else if (!hasEnded(pod) && !isAsCopied(pod, this.#fork)) await unless(this.#run(pod, kubelet, tools), isNotFound);
  }

  async #run(pod: Pod, kubelet: Kubelet, tools: Tools): Promise<void> {
    const key = keyOf(pod);
    const isNew = !pod.status.startTime;
    const { nodeName = '' } = pod.spec;
    if (isNew) this.#file?.reread(tools.clock.nowMs());
    const rules = this.#file?.rules ?? [];
    // The change of the annotations causes another pass.
    if (needsAnnotations(tools, pod, rules)) return annotate(tools, pod, rules);
    for (const problem of isNew ? [...annotationProblems(pod), this.#file?.problem] : [])
      if (problem !== undefined) tools.event(pod, warning('InvalidSimulation', problem));
    await kubelet.run(pod, {
      tools,
      awaitSources: () => this.#waiting.add(key, sourcesIn(key.namespace)),
      awaitResources: () => this.#waiting.add(key, resourcesOf(nodeName)),
      onResized: () => {
        for (const other of this.#waiting.of(resourcesOf(nodeName))) this.#wake(other);
      },
    });
  }

  /** Wakes all Pods when the rules have changed. Errors: Error, once for each problem of the file, so that it is logged. */
  #followFile(tools: Tools): void {
    const file = this.#file;
    if (file === undefined) return;
    tools.again(NODE_LIMITS.rereadMs);
    file.reread(tools.clock.nowMs());
    if (this.#applied !== undefined && this.#applied !== file.rules)
      for (const pod of tools.list(podShape)) if (this.#kubeletOf(pod.spec.nodeName)) this.#wake(keyOf(pod));
    this.#applied = file.rules;
    if (file.problem === this.#logged) return;
    this.#logged = file.problem;
    if (file.problem !== undefined) throw new Error(`--simulation-file: ${file.problem}`);
  }
}
