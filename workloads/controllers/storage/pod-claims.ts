import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Index, Stored } from '../../../apiserver/controller-api/informer.ts';

/** A claim that a Pod uses. */
export interface PodClaim {
  readonly name: string;
  /** Whether it is created for this Pod from the Pod's own template. */
  readonly isEphemeral: boolean;
}

export function claimsOf({ metadata, spec }: Pod): readonly PodClaim[] {
  return (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) => {
    const isEphemeral = ephemeral !== undefined;
    const claimName = isEphemeral ? `${metadata.name}-${name}` : persistentVolumeClaim?.claimName;
    return claimName === undefined ? [] : [{ name: claimName, isEphemeral }];
  });
}

/** Reports whether an ephemeral volume's claim was created for this Pod, and does not merely have the right name. */
export const isCreatedFor = ({ metadata }: Stored, pod: Pod): boolean =>
  metadata.ownerReferences?.some(({ uid, controller }) => uid === pod.metadata.uid && controller === true) === true;

/** The index of Pods by the keys of their claims. */
export const byUsedClaim: Index<Pod> = (one) => claimsOf(one).map(({ name }) => `${one.metadata.namespace}/${name}`);
