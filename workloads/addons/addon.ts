import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import { serviceAccount } from '../../apiserver/api/core/service-account.ts';
import { clusterRoleBinding } from '../../apiserver/api/rbac/cluster-role-binding.ts';
import type { Stored } from '../../apiserver/controller-api/informer.ts';
import type { New, Tools } from '../../apiserver/controller-api/record.ts';
import { BASELINE_FEATURES, type Features } from '../../apiserver/scheme/features.ts';
import type { Shape } from '../../apiserver/scheme/shapes.ts';
import type { AddonSettings } from './settings.ts';

export const NAMESPACE = 'kube-system';
const LABEL = 'addons.keelson/managed';

/** The inputs of an add-on's objects that can change, by name. */
export type Inputs = Readonly<Record<string, string>>;

/** Returns an add-on's present inputs, and its objects in the order of their creation, the workload last. */
export type Addon = (
  settings: AddonSettings,
  context: { readonly tools: Tools; readonly applied: Inputs },
) => { readonly inputs: Inputs; readonly parts: readonly Part[] };

/** One object of an add-on. */
export interface Part {
  readonly shape: Shape<Stored>;
  readonly object: Stored;
  /** By the name of an input, the function that writes it into the object. */
  readonly setters: Readonly<Record<string, (draft: Stored) => void>>;
}

/** Checks an object against its kind, and labels it as Keelson's. */
export function part<T extends Stored>(
  shape: Shape<T>,
  object: New<T>,
  setters: Readonly<Record<string, (draft: T) => void>> = {},
): Part {
  const metadata = { ...object.metadata, labels: { ...object.metadata.labels, [LABEL]: 'true' } };
  return { shape, object: { ...object, metadata }, setters: setters as Part['setters'] };
}

/**
 * Returns an add-on's image, and the input that stands for it. The input is empty for the default release's own image, as
 * in the receipts of Keelson 0.3.0, and changes when another release has another image.
 */
export function chooseImage(
  chosen: string,
  features: Features,
  defaultOf: (features: Features) => string,
): Record<'image' | 'input', string> {
  const image = chosen || defaultOf(features);
  return { image, input: chosen === '' && image === defaultOf(BASELINE_FEATURES) ? '' : image };
}

/** Reports whether Keelson may change and delete an object. */
export const isManaged = ({ metadata }: Stored): boolean => metadata.labels?.[LABEL] === 'true';

/** Returns a service account and its binding to a ClusterRole. */
export const accountParts = (
  name: string,
  { binding, role, namespace = NAMESPACE }: Record<'binding' | 'role', string> & { readonly namespace?: string },
): readonly Part[] => [
  part(serviceAccount, { metadata: { name, namespace } }),
  part(clusterRoleBinding, {
    metadata: { name: binding },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  }),
];

/** Sets the image of the container with this name, if it still exists. */
export function setImage({ containers, initContainers = [] }: PodSpec, name: string, image: string): void {
  for (const container of [...initContainers, ...(containers ?? [])])
    if (container.name === name) container.image = image;
}
