import { containersOf } from '../admission/object-of.ts';
import type { AdmissionPlugin } from '../admission/plugin.ts';
import type { CronJob } from '../api/batch/cron-job.ts';
import type { Pod } from '../api/core/pod.ts';
import type { PodSpec } from '../api/core/pod-spec/pod-spec.ts';
import type { PodTemplate } from '../api/core/pod-template.ts';
import type { ReplicationController } from '../api/core/replication-controller.ts';
import { type FieldError, fieldForbidden, invalid } from '../errors.ts';
import { nameOf } from '../registry/object-meta.ts';
import type { KubeObject } from '../scheme/json.ts';

type FindSpec = (object: KubeObject) => readonly [spec: PodSpec | undefined, field: string];

const inTemplate: FindSpec = (object) => [(object as ReplicationController).spec.template?.spec, 'spec.template.spec'];

/** Finds the Pod spec of an object, by group and resource. */
const POD_SPECS = new Map<string, FindSpec>([
  ['/pods', (object) => [(object as Pod).spec, 'spec']],
  ['/podtemplates', (object) => [(object as PodTemplate).template.spec, 'template.spec']],
  ['/replicationcontrollers', inTemplate],
  ['apps/daemonsets', inTemplate],
  ['apps/deployments', inTemplate],
  ['apps/replicasets', inTemplate],
  ['apps/statefulsets', inTemplate],
  ['batch/jobs', inTemplate],
  [
    'batch/cronjobs',
    (object) => [(object as CronJob).spec.jobTemplate.spec.template.spec, 'spec.jobTemplate.spec.template.spec'],
  ],
]);

/**
 * `--allow-privileged=false`: rejects privileged and host process containers, for every user. Source: Kubernetes
 * apis/core/validation, capabilities.AllowPrivileged.
 */
export const noPrivilegedContainers: AdmissionPlugin = {
  name: 'NoPrivilegedContainers',
  async validate({ definition, subresource, object }) {
    const findSpec = POD_SPECS.get(`${definition.group}/${definition.plural}`);
    if (findSpec === undefined || object === undefined || !['', 'ephemeralcontainers'].includes(subresource)) return;
    const [spec, field] = findSpec(object);
    const errors = spec === undefined ? [] : privilegeErrors(spec, field);
    if (errors.length > 0) throw invalid(definition, nameOf(object), errors);
  },
};

function privilegeErrors(spec: PodSpec, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  let hasHostProcess = false;
  for (const [{ securityContext }, place] of containersOf(spec)) {
    const path = `${field}${place.slice('spec'.length)}.securityContext.privileged`;
    if (securityContext?.privileged === true) errors.push(fieldForbidden(path, 'disallowed by cluster policy'));
    hasHostProcess ||=
      (securityContext?.windowsOptions?.hostProcess ?? spec.securityContext?.windowsOptions?.hostProcess) === true;
  }
  if (hasHostProcess) errors.push(fieldForbidden(field, 'hostProcess containers are disallowed by cluster policy'));
  return errors;
}
