import { isKind, type Located } from '../objects.ts';
import { isWrite } from '../reports.ts';
import type { Step } from './step.ts';

/** Joining nodes and aggregated API servers trust the CAs in these ConfigMaps, and no controller removes a retired one. */
const PUBLISHED = ['kube-public/cluster-info', 'kube-system/extension-apiserver-authentication'];
const RISK = "it publishes the cluster's CAs, and an older version may have retired ones";

/** Withholds a write to the published CAs, or only adds a warning if the user has named the object. */
export function guardPublishedCas(place: Located, step: Step, { isNamed }: { readonly isNamed: boolean }): Step {
  if (!isWrite(step) || !isKind(place, 'ConfigMap') || !PUBLISHED.includes(`${place.namespace}/${place.name}`))
    return step;
  return isNamed
    ? { ...step, notes: [...step.notes, RISK] }
    : { action: 'keep', notes: [`${RISK}; it is reverted only by name`] };
}
