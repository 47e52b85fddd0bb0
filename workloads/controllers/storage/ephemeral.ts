import {
  persistentVolumeClaim as claimShape,
  type PersistentVolumeClaim,
} from '../../../apiserver/api/core/persistent-volume-claim.ts';
import { pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { changesOf, keyOf, keyText, relatedInSlices } from '../../../apiserver/controller-api/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { byUsedClaim, isCreatedFor } from './pod-claims.ts';

/** Creates the claims of ephemeral volumes. Source: pkg/controller/volume/ephemeral. */
export const ephemeralVolumeController = defineController({
  name: 'ephemeral-volume',
  component: 'ephemeral-volume-controller',
  watches: [
    relatedInSlices(podShape, (pod) => (pod.spec.volumes?.some(({ ephemeral }) => ephemeral) ? [keyOf(pod)] : [])),
    // Pods are found by the claim's name, because they also wait for the deletion of a claim that is not theirs.
    changesOf(claimShape, (claim, caches, { now }) =>
      now === undefined ? (caches.of(podShape)?.indexed(byUsedClaim, keyText(keyOf(claim))) ?? []).map(keyOf) : [],
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const pod = tools.get(podShape, namespace, name);
    if (pod === undefined || pod.metadata.deletionTimestamp) return;
    const { uid = '' } = pod.metadata;
    let created = 0;
    for (const volume of pod.spec.volumes ?? []) {
      const template = volume.ephemeral?.volumeClaimTemplate;
      if (template === undefined) continue;
      const claimName = `${name}-${volume.name}`;
      const known = tools.get(claimShape, namespace, claimName);
      if (known !== undefined && isCreatedFor(known, pod)) continue;
      const report = (why: string): void =>
        tools.event(pod, {
          type: 'Warning',
          reason: 'FailedBinding',
          message: `ephemeral volume ${volume.name}: ${why}`,
        });
      if (known !== undefined) {
        report(`PVC ${namespace}/${claimName} was not created for pod ${namespace}/${name} (pod is not owner)`);
        continue;
      }
      if (++created > WORKLOAD_LIMITS.claimBurst) return tools.again(0);
      const { labels, annotations } = template.metadata ?? {};
      const owner = { apiVersion: 'v1', kind: 'Pod', name, uid, controller: true, blockOwnerDeletion: true };
      await tools
        .create<PersistentVolumeClaim>(claimShape, {
          metadata: {
            namespace,
            name: claimName,
            ownerReferences: [owner],
            ...(labels === undefined ? {} : { labels }),
            ...(annotations === undefined ? {} : { annotations }),
          },
          spec: template.spec,
        })
        .catch((error: Error) => {
          report(`create PVC ${claimName}: ${error.message}`);
          throw error;
        });
    }
  },
});
