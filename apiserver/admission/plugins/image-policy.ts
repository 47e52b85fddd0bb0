import { BoundedMap } from '../../../base/bounded-map.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { Json } from '../../scheme/json.ts';
import { bool, type Infer, map, shape, text } from '../../scheme/shapes.ts';
import { decodePart, UndecodableAnswer } from '../../webhooks/decode-answer.ts';
import { OUTBOUND_LIMITS } from '../../webhooks/limits.ts';
import { webhookUrl } from '../../webhooks/webhook-url.ts';
import type { ImagePolicy } from '../configuration/settings.ts';
import { postReview, WebhookFailure } from '../extensions/webhook-client.ts';
import { changeOf } from '../object-of.ts';
import type { AdmissionPlugin } from '../plugin.ts';
import { refused } from '../refusal.ts';
import type { AdmissionServices } from '../services.ts';

const ATTEMPTS = 5;
const TIMEOUT_MS = 30_000;
const MARK = '.image-policy.k8s.io/';

const AUDIT_PREFIX = `imagepolicywebhook${MARK}`;

const imageReviewStatus = shape('io.k8s.api.imagepolicy.v1alpha1.ImageReviewStatus', 'The decision about images.', {
  allowed: bool(1, 'Whether all images may run.'),
  reason: text(2, 'Reason for a denial.'),
  auditAnnotations: map(3, 'string', 'Annotations for the audit log.'),
});
type Verdict = Infer<typeof imageReviewStatus>;

/** Asks a webhook whether the images of a Pod may run. Source: plugin/pkg/admission/imagepolicy. */
export function imagePolicyWebhook({
  settings,
  clock,
}: Pick<AdmissionServices, 'settings' | 'clock'>): AdmissionPlugin {
  const policy = settings.plugins?.imagePolicy;
  const known = new BoundedMap<Verdict & { readonly untilMs: number }>(OUTBOUND_LIMITS.cacheBytes);
  const askBackend = async (spec: Json): Promise<Verdict> => {
    if (policy === undefined) return { allowed: false, reason: 'no config specified' };
    const key = JSON.stringify(spec);
    const remembered = known.get(key);
    if (remembered !== undefined && remembered.untilMs > clock.nowMs()) return remembered;
    const verdict = await ask(policy, spec, clock);
    const untilMs = clock.nowMs() + (verdict.allowed ? policy.allowMs : policy.denyMs);
    known.set(key, { ...verdict, untilMs });
    return verdict;
  };
  return {
    name: 'ImagePolicyWebhook',
    async validate(request) {
      const pod = changeOf<Pod>(request, 'pods', ['', 'ephemeralcontainers'])?.object;
      if (pod === undefined) return;
      const { containers = [], initContainers = [], ephemeralContainers = [] } = pod.spec;
      const asked = request.subresource === '' ? [...(containers ?? []), ...initContainers] : ephemeralContainers;
      const annotations = Object.entries(pod.metadata.annotations ?? {}).filter(([name]) => name.includes(MARK));
      const spec: Json = {
        containers: asked.map(({ image = '' }) => ({ image })),
        ...(annotations.length === 0 ? {} : { annotations: Object.fromEntries(annotations) }),
        namespace: request.namespace,
      };
      let verdict: Verdict;
      try {
        verdict = await askBackend(spec);
      } catch (error) {
        if (!(error instanceof WebhookFailure)) throw error;
        if (policy?.defaultAllow !== true) throw refused(request, error.message);
        request.context.audit?.annotate(`${AUDIT_PREFIX}failed-open`, 'true');
        pod.metadata.annotations = { ...pod.metadata.annotations, [`alpha${MARK}failed-open`]: 'true' };
        return;
      }
      for (const [key, value] of Object.entries(verdict.auditAnnotations ?? {}))
        request.context.audit?.annotate(`${AUDIT_PREFIX}${key}`, value);
      if (verdict.allowed) return;
      const why = `image policy webhook backend denied one or more images: ${verdict.reason}`;
      throw refused(request, verdict.reason ? why : 'one or more images rejected by webhook backend');
    },
  };
}

/** Calls the webhook, with retries. Errors: WebhookFailure if all attempts fail. */
async function ask({ webhook, retryMs }: ImagePolicy, spec: Json, clock: Clock): Promise<Verdict> {
  const target = { ...webhook, ...webhook.renewed?.(), url: webhookUrl(webhook.url), isInsecure: webhook.isUnverified };
  const review = { kind: 'ImageReview', apiVersion: 'imagepolicy.k8s.io/v1alpha1', metadata: {}, spec, status: {} };
  for (let attempt = 1; ; attempt++) {
    try {
      const answer = await postReview(target, review, TIMEOUT_MS);
      return decodePart(answer['status'], imageReviewStatus) ?? {};
    } catch (error) {
      if (error instanceof UndecodableAnswer) throw new WebhookFailure(error.message);
      if (!(error instanceof WebhookFailure) || attempt === ATTEMPTS || !error.mayPass) throw error;
      await sleep(clock, retryMs * 1.5 ** (attempt - 1));
    }
  }
}
