import type { Pod } from '../../api/core/pod.ts';
import { fieldNotSupported } from '../../errors.ts';
import { isAmong } from '../../scheme/lists.ts';
import { changeOf, containersOf, joined } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { refused } from '../refusal.ts';

/**
 * Images are pulled for every Pod, so that no user runs a private image without the right to pull it. Source:
 * plugin/pkg/admission/alwayspullimages.
 */
export const alwaysPullImages: AdmissionPlugin = {
  name: 'AlwaysPullImages',
  async mutate(request) {
    const pod = podWithNewImages(request);
    if (pod === undefined) return;
    for (const [container] of containersOf(pod.spec)) container.imagePullPolicy = 'Always';
    for (const { image } of pod.spec.volumes ?? []) if (image !== undefined) image.pullPolicy = 'Always';
  },
  async validate(request) {
    const pod = podWithNewImages(request);
    if (pod === undefined) return;
    const policies = [
      ...containersOf(pod.spec).map(
        ([{ imagePullPolicy }, place]) => [`${place}.imagePullPolicy`, imagePullPolicy] as const,
      ),
      ...(pod.spec.volumes ?? []).flatMap(({ image }, i) =>
        image === undefined ? [] : [[`spec.volumes[${i}].image.pullPolicy`, image.pullPolicy] as const],
      ),
    ];
    const why = joined(
      policies
        .filter(([, policy]) => policy !== 'Always')
        .map(([place, policy]) => `${place}: ${fieldNotSupported(place, policy ?? '', ['Always']).message}`),
    );
    if (why !== undefined) throw refused(request, why);
  },
};

/** Returns the Pod, unless the request is an update that adds no new image. */
function podWithNewImages(request: AdmissionRequest): Pod | undefined {
  const change = changeOf<Pod>(request, 'pods');
  if (change?.old === undefined) return change?.object;
  const known = containersOf(change.old.spec).map(([{ image }]) => image);
  return containersOf(change.object.spec).some(([{ image }]) => !isAmong(known, image)) ? change.object : undefined;
}
