import { configMap as configMapShape } from '../../apiserver/api/core/config-map.ts';
import { node as nodeShape } from '../../apiserver/api/core/node.ts';
import { type ContainerStatus, type Pod, type PodStatus, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { secret as secretShape } from '../../apiserver/api/core/secret.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import { isNotFound, unless } from '../../apiserver/client/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../apiserver/client/record.ts';
import { type Key, keyOf, keyText, related, relatedByName, textKey } from '../../apiserver/client/watches.ts';
import { hasEnded } from '../controllers/core/pod-state.ts';
import { Addresses, hostIpOf, podIpOf } from './addresses.ts';
import { pullPause } from './container-life.ts';
import { NODE_LIMITS } from './limits.ts';
import type { SimulatedNode } from './node-objects.ts';
import { hasStarted, lifeAt, type Moment, stopped, unconfigured, untilDeadlineMs } from './pod-life.ts';
import { environmentFailures, mountFailure } from './pod-needs.ts';
import type { Place } from './pod-status.ts';
import { behaviourOf, POWER, PREFIX } from './simulation.ts';
import { annotationsFor, type SimulationRule } from './simulation-rules.ts';

/** Plays the kubelet for the Pods of simulated nodes: they start, get ready, end and go, and nothing really runs. */
export function podRunner(nodes: readonly SimulatedNode[], rules: readonly SimulationRule[] = []): ControllerRecord {
  const byName = new Map(nodes.map((node) => [node.name, { node, addresses: new Addresses() }]));
  /** Pods that wait for a ConfigMap or a Secret. */
  const lacking = new Set<string>();
  const lackingIn = ({ namespace }: Key): readonly Key[] =>
    [...lacking].map(textKey).filter((key) => key.namespace === namespace);
  return defineController({
    name: 'simulated-pods',
    component: 'kubelet',
    concurrency: NODE_LIMITS.podsAtOnce,
    watches: [
      related(podShape, (pod, _, { now }) => {
        const home = byName.get(pod.spec.nodeName ?? '');
        if (now === undefined) {
          home?.addresses.release(pod.metadata.uid ?? '');
          lacking.delete(keyText(keyOf(pod)));
        }
        return home === undefined || now === undefined ? [] : [keyOf(pod)];
      }),
      // Pods resume when their node comes back.
      related(nodeShape, ({ metadata: { name = '' } }, caches, { now, before }) =>
        byName.has(name) && now?.metadata.annotations?.[POWER] !== before?.metadata.annotations?.[POWER]
          ? (caches.of(podShape)?.list() ?? []).filter(({ spec }) => spec.nodeName === name).map(keyOf)
          : [],
      ),
      relatedByName(configMapShape, lackingIn),
      relatedByName(secretShape, lackingIn),
    ],
    async reconcile(key, tools) {
      const pod = tools.get(podShape, key.namespace, key.name);
      lacking.delete(keyText(key));
      const home = byName.get(pod?.spec.nodeName ?? '');
      if (pod === undefined || home === undefined) return;
      if (tools.get(nodeShape, '', home.node.name)?.metadata.annotations?.[POWER] === 'off') return;
      const added = pod.status.startTime ? {} : annotationsFor(pod, rules);
      if (Object.keys(added).length > 0) {
        // Copy the settings to the Pod, which controls its simulation from now on. The change wakes the controller
        // again.
        const annotate = ({ metadata }: Pod): void =>
          void (metadata.annotations = { ...metadata.annotations, ...added });
        await unless(tools.update<Pod>(podShape, pod, annotate), isNotFound);
        return;
      }
      const { index } = home.node;
      const place = { hostIP: hostIpOf(index), podIP: podIpOf(index, home.addresses.of(pod)) };
      if (pod.metadata.deletionTimestamp) return void (await unless(end(tools, pod, place), isNotFound));
      const awaitNeeds = (): void => void lacking.add(keyText(key));
      await unless(live(tools, pod, { place, awaitNeeds }), isNotFound);
    },
  });
}

const SECRET_HINT =
  'Simulated Jobs and operators create no Secrets. Create the Secret, or annotate the Pod with ' +
  `${PREFIX}/ignore-missing=true`;

async function live(
  tools: Tools,
  pod: Pod,
  { place, awaitNeeds }: { readonly place: Place; readonly awaitNeeds: () => void },
): Promise<void> {
  if (hasEnded(pod)) return;
  const when = { place, nowMs: tools.clock.wallMs() };
  const momentOf = (one: Pod): Moment => lifeAt(one, behaviourOf(one), when);
  const planned = momentOf(pod);
  const lack = isStarting(pod, planned) && !behaviourOf(pod).ignoresMissing ? lackOf(tools, pod, planned) : undefined;
  if (lack !== undefined) awaitNeeds();
  if (lack?.mount !== undefined) {
    tools.event(pod, { type: 'Warning', reason: 'FailedMount', message: lack.mount });
    if (/: secret "/.test(lack.mount)) tools.event(pod, { type: 'Normal', reason: 'Simulated', message: SECRET_HINT });
  } else {
    const statusOf = (one: Pod): PodStatus =>
      lack === undefined ? momentOf(one).status : unconfigured(one, lack.environment, when);
    const status = statusOf(pod);
    if (!same(status, pod.status)) {
      await changeStatus(tools, pod, statusOf);
      reportEvents(tools, pod, status);
      for (const message of new Set(lack?.environment.values()))
        tools.event(pod, { type: 'Warning', reason: 'Failed', message: `Error: ${message}` });
    }
  }
  const nextMs = lack === undefined ? planned.nextMs : untilDeadlineMs(pod, when.nowMs);
  if (nextMs !== undefined) tools.again(nextMs);
}

/** Reports whether the node has prepared the Pod and is about to start its containers. */
const isStarting = ({ status }: Pod, planned: Moment): boolean =>
  Boolean(status.startTime) &&
  status.phase === 'Pending' &&
  !hasStarted(status) &&
  planned.status !== status &&
  planned.status.phase !== 'Failed';

/** Returns the reason why the containers cannot start, if any. It checks volumes, then images, then variables. */
function lackOf(
  tools: Tools,
  pod: Pod,
  { status }: Moment,
): { readonly mount: string | undefined; readonly environment: ReadonlyMap<string, string> } | undefined {
  const mount = mountFailure(tools, pod);
  const environment = hasStarted(status) ? environmentFailures(tools, pod) : new Map<string, string>();
  return mount === undefined && environment.size === 0 ? undefined : { mount, environment };
}

/**
 * Updates the status, computing `next` from the stored Pod. Other writers add conditions, such as those of readiness
 * gates, and a terminal state that they wrote is kept.
 */
async function changeStatus(tools: Tools, pod: Pod, next: (stored: Pod) => PodStatus): Promise<void> {
  const change = (draft: Pod): void => {
    if (!hasEnded(draft)) draft.status = next(draft);
  };
  await tools.update<Pod>(podShape, pod, change, { subresource: 'status' });
}

/** Terminates a deleted Pod within its grace period, and then removes the object. */
async function end(tools: Tools, pod: Pod, place: Place): Promise<void> {
  const nowMs = tools.clock.wallMs();
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = pod.metadata;
  const dueMs = Date.parse(deletionTimestamp ?? '') || nowMs;
  const beganMs = dueMs - Number(deletionGracePeriodSeconds) * 1000;
  const leftMs = Math.min(dueMs, beganMs + behaviourOf(pod).stopMs) - nowMs;
  if (leftMs > 0 && !hasEnded(pod)) {
    tools.again(leftMs);
    return;
  }
  if (finalizers.length > 0 && !hasEnded(pod)) {
    await changeStatus(tools, pod, (one) => stopped(one, { place, nowMs }));
  }
  if (Number(deletionGracePeriodSeconds) > 0 || finalizers.length === 0)
    await tools.remove(podShape, pod, { gracePeriodSeconds: 0 });
}

/** Records a kubelet's events for the containers whose state has changed. */
function reportEvents(tools: Tools, pod: Pod, status: PodStatus): void {
  const allOf = ({ initContainerStatuses = [], containerStatuses = [] }: PodStatus): readonly ContainerStatus[] => [
    ...initContainerStatuses,
    ...containerStatuses,
  ];
  const before = allOf(pod.status);
  for (const [i, { name, image, state, containerID }] of allOf(status).entries()) {
    const old = before[i]?.state;
    const say = (reason: string, message: string, type: 'Normal' | 'Warning' = 'Normal'): void =>
      tools.event(pod, { type, reason, message });
    if (containerID !== undefined && containerID !== before[i]?.containerID) {
      say('Pulled', `Container image "${image}" already present on machine`);
      say('Created', `Container created`);
      say('Started', `Container started`);
    }
    const { reason = '', message = '' } = state.waiting ?? {};
    if (reason === '' || reason === old?.waiting?.reason) continue;
    if (reason === 'CrashLoopBackOff') {
      const { name: podName, namespace, uid } = pod.metadata;
      say('BackOff', `Back-off restarting failed container ${name} in pod ${podName}_${namespace}(${uid})`, 'Warning');
    } else if (reason === 'ErrImagePull') {
      say('Pulling', `Pulling image "${image}"`);
      say('Failed', `F${message.slice(1)}`, 'Warning');
      say('Failed', 'Error: ErrImagePull', 'Warning');
    } else if (reason === 'ImagePullBackOff') {
      say('BackOff', pullPause(image));
      say('Failed', 'Error: ImagePullBackOff', 'Warning');
    }
  }
}
