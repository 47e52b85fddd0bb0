/** The forms in which tools restore an object. */
import type { Body } from '../kinds.ts';

/** Returns the object to create in place of a saved one. */
export type Form = (saved: Body) => Body;

const JOB_UID_LABELS = ['controller-uid', 'batch.kubernetes.io/controller-uid'];
const BINDING_ANNOTATIONS = ['pv.kubernetes.io/bind-completed', 'pv.kubernetes.io/bound-by-controller'];

/** As `kubectl get -o yaml` prints it, without what the API server would reject. All references keep their old UIDs. */
export const asManifest: Form = (saved) => {
  const object = structuredClone(saved);
  const { kind, metadata, spec } = object;
  dropKeys(metadata, ['uid', 'resourceVersion', 'deletionTimestamp', 'deletionGracePeriodSeconds']);
  // Another scenario may have taken the address.
  if (kind === 'Service' && spec.clusterIP !== 'None') dropKeys(spec, ['clusterIP', 'clusterIPs']);
  if (kind === 'Job') {
    dropKeys(spec.selector.matchLabels, JOB_UID_LABELS);
    dropKeys(spec.template.metadata.labels, JOB_UID_LABELS);
  }
  return object;
};

/** As a manifest from which a script has removed the owners. */
export const withoutOwners: Form = (saved) => {
  const object = asManifest(saved);
  delete object.metadata.ownerReferences;
  return object;
};

/** In the manner of Velero: Pods are scheduled again, and volumes are bound again by name. */
export const unbound: Form = (saved) => {
  const object = withoutOwners(saved);
  delete object.status;
  dropKeys(object.metadata.annotations, BINDING_ANNOTATIONS);
  dropKeys(object.spec?.claimRef, ['uid', 'resourceVersion']);
  if (object.kind === 'Pod') delete object.spec.nodeName;
  return object;
};

function dropKeys(record: Body, keys: readonly string[]): void {
  for (const key of keys) delete record?.[key];
}
