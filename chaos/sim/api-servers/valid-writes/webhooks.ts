import type { callWebhook } from '../../../../apiserver/admission/extensions/webhook-client.ts';
import { sleep } from '../../../../io/timers.ts';
import type { WebhookCall } from '../../../checkers/webhook-calls.ts';
import type { Host } from '../server.ts';
import { GROUP, type Manifest } from './manifests.ts';

/** The annotation by which a client identifies its request. */
export const REQUEST = `${GROUP}/request`;

const SLOW_SHARE = 0.12;
const SLOW_MS = 6_000;
const REJECTED_SHARE = 0.04;

interface Reviewed {
  readonly metadata: { readonly resourceVersion?: string; readonly annotations?: Readonly<Record<string, string>> };
}

/** Returns a mutating and a validating webhook for all writes of these resources. */
export const webhookManifests = (resources: readonly string[]): readonly Manifest[] =>
  ['Mutating', 'Validating'].map((type) => ({
    resource: { root: '/apis/admissionregistration.k8s.io/v1', plural: `${type.toLowerCase()}webhookconfigurations` },
    namespace: '',
    name: 'slow',
    content: {
      webhooks: [
        {
          name: `${type.toLowerCase()}.${GROUP}`,
          clientConfig: { url: `https://${type.toLowerCase()}.invalid` },
          rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE', 'UPDATE', 'DELETE'], resources }],
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
          timeoutSeconds: 30,
        },
      ],
    },
  }));

/** Returns the servers of all webhooks, without a network. While the host is faulty, they are slow or reject at times. */
export function slowWebhooks({ prng, clock, isFaulty }: Host, onCall: (call: WebhookCall) => void): typeof callWebhook {
  return async ({ url }, review) => {
    const { uid, object, oldObject } = review['request'] as unknown as {
      readonly uid: string;
      readonly object: Reviewed | null;
      readonly oldObject: Reviewed | null;
    };
    const request = object?.metadata.annotations?.[REQUEST];
    if (request !== undefined)
      onCall({ webhook: url ?? '', request, oldVersion: oldObject?.metadata.resourceVersion ?? '' });
    await sleep(clock, prng.unit() * (isFaulty() && prng.chance(SLOW_SHARE) ? SLOW_MS : 10));
    const allowed = !(isFaulty() && prng.chance(REJECTED_SHARE));
    return { kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response: { uid, allowed } };
  };
}
