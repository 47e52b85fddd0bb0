import { BASELINE_FEATURES, isAvailable } from '../../scheme/features.ts';
import type { KubeObject } from '../../scheme/json.ts';

/** Returns the response to a binding or eviction. The Pod's new version lets a client wait until its cache has it. */
export function actionStatus(resourceVersion: string | undefined, features = BASELINE_FEATURES): KubeObject {
  const metadata = resourceVersion !== undefined && isAvailable(features, { since: '1.38' }) ? { resourceVersion } : {};
  return { kind: 'Status', apiVersion: 'v1', metadata, status: 'Success', code: 201 };
}
