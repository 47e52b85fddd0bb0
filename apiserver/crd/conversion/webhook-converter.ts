import { callWebhook, WebhookFailure } from '../../admission/extensions/webhook-client.ts';
import type { CustomResourceDefinition } from '../../api/apiextensions/crd-schema.ts';
import type { ClusterObjects } from '../../api/cluster-objects.ts';
import type { RemoteConverter } from '../../scheme/remote-conversion.ts';
import { CONVERSION_TIMEOUT_MS } from '../limits.ts';
import { conversionError, conversionReview, convertedObjects, webhookOf } from './review.ts';

/**
 * Converts the objects of a CustomResourceDefinition by its webhook. Undefined: it has none. `objects`: where the
 * Service of the webhook is found; without it, every conversion fails.
 * Source: apiextensions pkg/apiserver/conversion.
 */
export function webhookConverter(
  { spec: { group, versions, conversion } }: CustomResourceDefinition,
  objects: ClusterObjects | undefined,
): RemoteConverter | undefined {
  const { clientConfig, conversionReviewVersions } = conversion?.webhook ?? {};
  if (conversion?.strategy !== 'Webhook' || clientConfig === undefined) return undefined;
  const valid = new Set((versions ?? []).map(({ name }) => `${group}/${name}`));
  return {
    async convert(asked, apiVersion) {
      if (objects === undefined)
        throw conversionError(
          `a read-only copy does not call the ${webhookOf(asked[0])}; request the object in that version`,
        );
      for (const { apiVersion: from = '' } of asked)
        if (!valid.has(from)) throw conversionError(`request to convert CR from an invalid group/version: ${from}`);
      const review = conversionReview(asked, apiVersion, conversionReviewVersions ?? []);
      const answer = await callWebhook(clientConfig, review.body, { timeoutMs: CONVERSION_TIMEOUT_MS, objects }).catch(
        (error: unknown) => {
          if (!(error instanceof WebhookFailure)) throw error;
          throw conversionError(`${webhookOf(asked[0])} failed: ${error.message}`);
        },
      );
      return convertedObjects(answer, review, asked, apiVersion);
    },
  };
}
