import { featuresOf } from '../../apiserver/scheme/features.ts';
import { minorOf, RELEASES, type Release, UNRECORDED_RELEASE } from '../../apiserver/scheme/releases.ts';
import { printable } from '../../base/printable.ts';
import { readTransformers } from '../../config/apiserver/encryption-options.ts';
import { readFeatures } from '../../config/apiserver/kube-gates.ts';
import { storePrefix } from '../../config/apiserver/store-options.ts';
import type { Settings } from '../../config/settings.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { using } from '../../server/host/wait.ts';
import { readerOf } from '../../server/master/recovery/point.ts';
import { surveyObjects } from '../../server/master/settings/upgrade/objects.ts';
import { readRecordedRelease } from '../../server/store-defaults.ts';
import type { LocalCluster } from './cluster.ts';
import { UP_LIMITS } from './limits.ts';

/** Returns warnings about the objects that need `newest`, which the cluster served earlier. Errors: StoreError. */
export async function describeNewerObjects(
  cluster: LocalCluster,
  { settings, newest }: { readonly settings: Settings; readonly newest: Release },
): Promise<readonly string[]> {
  const prefix = storePrefix(settings.get('etcd-prefix'));
  const blockers = await using(connectKvClient(await cluster.storeAccess()), async (kv) => {
    const recorded = await readRecordedRelease(readerOf(kv), prefix);
    const release = RELEASES.find((known) => known === recorded) ?? UNRECORDED_RELEASE;
    const to = readFeatures(settings.withDefaults({ 'emulated-version': release }));
    if (minorOf(to.release) >= minorOf(newest)) return [];
    const transformerOf = readTransformers(settings.get('encryption-provider-config'));
    return (await surveyObjects({ from: featuresOf(newest), to, prefix, transformerOf, storeOf: () => kv })).blockers;
  });
  const objects = blockers.filter(({ type }) => type === 'object');
  if (objects.length === 0) return [];
  return [
    ...objects.slice(0, UP_LIMITS.namedObjects).map(({ subject, message }) => printable(`${subject}: ${message}`)),
    `objects that need --emulated-version ${newest}: ${objects.length}; they stay in the store`,
  ];
}
