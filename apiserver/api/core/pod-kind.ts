import type { Subresource } from '../../registry/subresource.ts';
import type { RequestContext } from '../../request.ts';
import { emptyAt } from '../../scheme/empty-lists.ts';
import { groupBy } from '../../scheme/lists.ts';
import { dns1123Label } from '../../scheme/names.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { ipWarnings } from '../meta/ip-rules.ts';
import { type Pod, pod } from './pod.ts';
import { bindingOf } from './pod-binding.ts';
import { endOf, readinessGatesText, readyText, restartsText, statusText } from './pod-columns.ts';
import { setPodCondition } from './pod-conditions.ts';
import { podConnections } from './pod-connect.ts';
import { derivePodResources, keepPodResources, setFixedPodDefaults, setPodDefaults } from './pod-defaults.ts';
import { evictionOf } from './pod-eviction.ts';
import { ephemeralContainersOf, resizeOf } from './pod-parts.ts';
import { qosClassOf } from './pod-qos.ts';
import { validateNewPod, validatePodChange } from './pod-rules.ts';
import { podWarnings } from './pod-spec/warnings.ts';
import { validatePodStatus } from './pod-status-rules.ts';
import { addOwnLabels, takeAppArmorAnnotations } from './pod-strategy.ts';

const subresourcesWith = (resize: Subresource, keepMore?: typeof keepClaims): readonly Subresource[] => [
  ...podConnections(),
  bindingOf(),
  ephemeralContainersOf(),
  evictionOf(),
  resize,
  statusOf(pod, {
    keepMetadata: ['ownerReferences', 'deletionTimestamp'],
    prepare: (next, old) => {
      keepStatusFacts(next, old);
      keepMore?.(next, old);
    },
    validate: validatePodStatus,
    warnings: ({ status }) =>
      (['podIPs', 'hostIPs'] as const).flatMap((list) =>
        (status[list] ?? []).flatMap(({ ip }, i) => ipWarnings(`status.${list}[${i}].ip`, ip)),
      ),
  }),
];

/** Pod. Source: Kubernetes core/v1, registry/core/pod. */
export const pods = defineKind(pod, {
  plural: 'pods',
  shortNames: ['po'],
  categories: ['all'],
  scope: 'Namespaced',
  metadataChecks: { onUpdate: ['create', 'update'] },
  undelete: {
    wave: 'services',
    isRoutine: ({ status: { phase, conditions = [] } }) =>
      phase === 'Succeeded' ||
      phase === 'Failed' ||
      conditions.some(({ type, status }) => type === 'DisruptionTarget' && status === 'True'),
  },
  subresources: subresourcesWith(resizeOf()),
  generationOf: ({ spec }) => spec,
  fieldSelectors: {
    'spec.nodeName': ({ spec }) => spec.nodeName ?? '',
    // The name that clients used before v1.
    'spec.host': ({ spec }) => spec.nodeName ?? '',
    'spec.restartPolicy': ({ spec }) => spec.restartPolicy ?? '',
    'spec.schedulerName': ({ spec }) => spec.schedulerName ?? '',
    'spec.serviceAccountName': ({ spec }) => spec.serviceAccountName ?? '',
    'spec.hostNetwork': ({ spec }) => String(spec.hostNetwork ?? false),
    'status.phase': ({ status }) => status.phase ?? '',
    'status.podIP': ({ status }) => status.podIPs?.[0]?.ip ?? '',
    // kube-apiserver accepts this selector but matches nothing with it.
    'status.podIPs': () => '',
    'status.nominatedNodeName': ({ status }) => status.nominatedNodeName ?? '',
  },
  definition: {
    textFields: ['spec.nodeName', 'spec.schedulerName', 'spec.serviceAccountName', 'status.phase'],
    indexedFields: ['spec.nodeName', 'status.phase'],
  },
  defaults: setPodDefaults,
  prepareForCreate: beginStatus,
  variants: [
    [{ since: '1.37' }, { subresources: subresourcesWith(resizeOf(), keepClaims) }],
    [
      { gate: 'PodLevelResourcesFixDefaulting' },
      {
        // Pod-level resources are derived after admission, which may add containers.
        defaults: setFixedPodDefaults,
        prepareForCreate: (object, context) => {
          derivePodResources(object.spec);
          beginStatus(object, context);
        },
        prepareForUpdate: keepPodResources,
        subresources: subresourcesWith(
          resizeOf((next, old) => {
            keepPodResources(next, old);
            derivePodResources(next.spec);
          }),
          keepClaims,
        ),
      },
    ],
  ],
  validate: validateNewPod,
  validateUpdate: validatePodChange,
  warnings: (pod, old) => (old === undefined ? newPodWarnings(pod) : []),
  strategy: {
    gracePeriodSeconds: gracePeriodOf,
    returnsDeleted: true,
  },
  columns: [
    nameColumn,
    column('Ready', 'Number of ready containers out of the total, including sidecars.', readyText),
    column('Status', 'Summary of the state of the Pod and its containers.', statusText),
    column('Restarts', 'Number of container restarts, and the time since the last one.', restartsText),
    ageColumn,
    column('IP', 'Primary IP address of the Pod.', ({ status }) => status.podIPs?.[0]?.ip || '<none>', { priority: 1 }),
    column('Node', 'Node that the Pod is assigned to.', ({ spec }) => spec.nodeName || '<none>', { priority: 1 }),
    column(
      'Nominated Node',
      'Node on which the scheduler is preempting Pods to make space for this one. ' +
        'The Pod may still be scheduled elsewhere.',
      ({ status }) => status.nominatedNodeName || '<none>',
      { priority: 1 },
    ),
    column('Readiness Gates', 'Number of satisfied readiness gates out of the total.', readinessGatesText, {
      priority: 1,
    }),
  ],
  rowConditions: endOf,
});

/** Sets the initial status of a new Pod. Source: registry/core/pod strategy PrepareForCreate. */
function beginStatus(pod: Pod, context: RequestContext | undefined): void {
  const { spec, status, metadata } = pod;
  status.phase = 'Pending';
  status.qosClass = qosClassOf(spec);
  addOwnLabels(pod);
  for (const key of takeAppArmorAnnotations(pod))
    context?.warn(`metadata.annotations[${key}]: deprecated since v1.30; use the "appArmorProfile" field instead`);
  if ((spec.schedulingGates ?? []).length === 0) return;
  const message = 'Scheduling is blocked due to non-empty scheduling gates';
  setPodCondition(
    status,
    { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message },
    metadata.creationTimestamp ?? '',
  );
}

/** Fields that old clients leave out when they write a status keep their value. */
function keepStatusFacts({ status }: Pod, { status: old }: Pod): void {
  if (!status.qosClass && old.qosClass !== undefined) status.qosClass = old.qosClass;
  if (!status.observedGeneration && old.observedGeneration !== undefined)
    status.observedGeneration = old.observedGeneration;
  const before = groupBy([...(old.conditions ?? [])].reverse(), ({ type }) => type);
  for (const condition of status.conditions ?? []) {
    const known = before.get(condition.type)?.pop();
    if (!condition.observedGeneration && known?.observedGeneration !== undefined)
      condition.observedGeneration = known.observedGeneration;
  }
}

/**
 * Keeps the claims that an old client omits; an empty list clears them. Without them, the kubelet cannot release the Pod's
 * devices, and the Pod never terminates.
 */
function keepClaims({ status }: Pod, { status: old }: Pod): void {
  for (const name of [
    'resourceClaimStatuses',
    'extendedResourceClaimStatus',
    'nodeAllocatableResourceClaimStatuses',
  ] as const)
    if (old[name] && !status[name] && !emptyAt(status, name)) Object.assign(status, { [name]: old[name] });
}

/** Pods that no kubelet manages are deleted immediately. Source: registry/core/pod strategy CheckGracefulDelete. */
function gracePeriodOf({ spec, status }: Pod, requested: number | undefined): number {
  const hasEnded = status.phase === 'Failed' || status.phase === 'Succeeded';
  if (!spec.nodeName || hasEnded) return 0;
  const seconds = requested ?? spec.terminationGracePeriodSeconds ?? 0;
  return seconds < 0 ? 1 : seconds;
}

function newPodWarnings(pod: Pod): readonly string[] {
  return [...hostNameWarnings(pod.metadata.name ?? ''), ...podWarnings(pod.metadata, pod.spec, '')];
}

function hostNameWarnings(name: string): readonly string[] {
  const problems = dns1123Label(name);
  if (problems.length === 0) return [];
  return [
    `metadata.name: this is used in the Pod's hostname, which can result in surprising behavior; a DNS label is recommended: [${problems.join(' ')}]`,
  ];
}
