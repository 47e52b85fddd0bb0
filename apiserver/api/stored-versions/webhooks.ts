import type { StoredVersion } from '../../registry/definition.ts';
import type { JsonObject } from '../../scheme/json.ts';

/** Webhooks that were stored before these fields existed get the defaults of v1beta1, not those of v1. */
export const webhooksV1beta1: StoredVersion = {
  upgrade(object) {
    for (const webhook of (object['webhooks'] ?? []) as JsonObject[]) {
      webhook['failurePolicy'] ??= 'Ignore';
      webhook['matchPolicy'] ??= 'Exact';
      webhook['sideEffects'] ??= 'Unknown';
      webhook['timeoutSeconds'] ??= 30;
      webhook['admissionReviewVersions'] ??= ['v1beta1'];
    }
    return object;
  },
};
