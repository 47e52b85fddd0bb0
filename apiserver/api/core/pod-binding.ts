import { ApiError, badRequest, conflict, fieldInvalid, invalid } from '../../errors.ts';
import type { Subresource } from '../../registry/subresource.ts';
import { copyJson } from '../../scheme/defaults.ts';
import { validateAnnotations, validateLabels } from '../../scheme/metadata.ts';
import { subdomainName } from '../../scheme/names.ts';
import { serves } from '../gates/serving.ts';
import { actionStatus } from './action-status.ts';
import { type Binding, binding } from './binding.ts';
import type { Pod } from './pod.ts';
import { setPodCondition } from './pod-conditions.ts';
import { validatePodAnnotations } from './pod-spec/annotation-rules.ts';

/** `/binding`: the scheduler assigns a Pod to a node. Source: Kubernetes registry/core/pod/storage BindingREST. */
export const bindingOf = (): Subresource => ({
  type: 'action',
  name: 'binding',
  verbs: ['create'],
  kind: { group: '', version: 'v1', kind: 'Binding', schema: binding },
  acceptsStaleParent: true,
  create: async (body, _parent, { changeParent, cluster, features }) => {
    const { metadata } = await changeParent((current) => {
      const next = copyJson(current);
      assign(next as Pod, body as Binding, cluster.now());
      return next;
    });
    return actionStatus(metadata?.resourceVersion, features);
  },
});

function assign(pod: Pod, { metadata, target }: Binding, now: string): void {
  const { name = '' } = pod.metadata;
  if (metadata.name !== name) throw badRequest('name in URL does not match name in Binding object');
  checkTarget(target);
  const refuse = (why: string): never => {
    throw conflict({ group: '', resource: 'pods/binding' }, name, why);
  };
  if (pod.metadata.deletionTimestamp) refuse(`pod ${name} is being deleted, cannot be assigned to a host`);
  if (pod.spec.nodeName) refuse(`pod ${name} is already assigned to node ${JSON.stringify(pod.spec.nodeName)}`);
  if ((pod.spec.schedulingGates ?? []).length > 0) refuse(`pod ${name} has non-empty .spec.schedulingGates`);
  const { uid, resourceVersion, annotations, labels } = metadata;
  if (uid) pod.metadata.uid = uid;
  if (resourceVersion) pod.metadata.resourceVersion = resourceVersion;
  if (annotations !== undefined) pod.metadata.annotations = { ...pod.metadata.annotations, ...annotations };
  if (labels !== undefined) pod.metadata.labels = { ...pod.metadata.labels, ...labels };
  if (target.name !== undefined) pod.spec.nodeName = target.name;
  checkResult(pod, { metadata, target });
  if (serves({ gate: 'ClearingNominatedNodeNameAfterBinding' })) delete pod.status.nominatedNodeName;
  setPodCondition(pod.status, { type: 'PodScheduled', status: 'True' }, now);
}

/** Rejects a Binding that would make its Pod invalid, because no later update of that Pod would pass. */
function checkResult(pod: Pod, { metadata, target: { name = '' } }: Pick<Binding, 'metadata' | 'target'>): void {
  const field = 'metadata.annotations';
  const errors = [
    ...subdomainName(name, false).map((why) => fieldInvalid('target.name', name, why)),
    ...validateLabels(metadata.labels, 'metadata.labels'),
    ...(metadata.annotations === undefined
      ? []
      : [
          ...validateAnnotations(pod.metadata.annotations, field),
          ...validatePodAnnotations(pod.metadata, pod.spec, field),
        ]),
  ];
  if (errors.length > 0) throw invalid({ group: '', kind: 'Binding' }, metadata.name ?? '', errors);
}

/** kube-apiserver has no specific Status for these errors and returns them as internal errors. */
function checkTarget({ kind = '', name = '' }: Binding['target']): void {
  const problems: string[] = [];
  if (kind !== '' && kind !== 'Node')
    problems.push(`target.kind: Unsupported value: ${JSON.stringify(kind)}: supported values: "Node", "<empty>"`);
  if (name === '') problems.push('target.name: Required value');
  const [first, ...more] = problems;
  if (first !== undefined) throw new ApiError(500, '', more.length === 0 ? first : `[${problems.join(', ')}]`);
}
