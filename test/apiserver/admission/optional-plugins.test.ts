import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PluginConfigurations } from '../../../apiserver/admission/configuration/settings.ts';
import type { AdmissionRequest } from '../../../apiserver/admission/plugin.ts';
import { imagePolicyWebhook } from '../../../apiserver/admission/plugins/image-policy.ts';
import { limitRanger } from '../../../apiserver/admission/plugins/limit-ranger.ts';
import { podNodeSelector } from '../../../apiserver/admission/plugins/pod-node-selector.ts';
import { podSecurity } from '../../../apiserver/admission/plugins/pod-security.ts';
import { podTolerationRestriction } from '../../../apiserver/admission/plugins/pod-toleration-restriction.ts';
import { DEFAULT_ADMISSION_SETTINGS } from '../../../apiserver/admission/services.ts';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import { applySchemaDefaults } from '../../../apiserver/scheme/decode.ts';
import { at, type JsonObject, type KubeObject } from '../../../apiserver/scheme/json.ts';
import { sendJson, startWebhook } from '../kit/webhook.ts';
import { echoServices } from '../services.ts';
import { fakeServices, findNamespaces } from './fake-services.ts';

const resources = builtInResources(echoServices);
const PSS = 'pod-security.kubernetes.io/';

/** A request in the namespace `shop`, with the warnings and audit annotations that plugins add to it. */
function requestOf(plural: string, object: KubeObject, old?: KubeObject, subresource = '') {
  const definition = resources.find((one) => one.plural === plural);
  assert.ok(definition);
  for (const one of [object, old]) if (one !== undefined) applySchemaDefaults(one, definition);
  const warnings: string[] = [];
  const notes: Record<string, string> = {};
  const audit = { annotate: (key: string, value: string) => Object.assign(notes, { [key]: value }) };
  const context = { user: { name: 'jane' }, warn: (text: string) => warnings.push(text), audit };
  const request: AdmissionRequest = {
    operation: old === undefined ? 'CREATE' : 'UPDATE',
    definition,
    subresource,
    object,
    oldObject: old,
    namespace: 'shop',
    name: '',
    dryRun: false,
    context: context as unknown as AdmissionRequest['context'],
  };
  return { request, warnings, notes };
}

const pod = (spec: JsonObject = {}, name = 'p'): KubeObject => ({
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'i', resources: {} }], ...spec },
});

const servicesOf = (plugins: PluginConfigurations, metadata: JsonObject = {}, listed: readonly KubeObject[] = []) =>
  fakeServices({
    settings: { ...DEFAULT_ADMISSION_SETTINGS, plugins },
    objects: { find: findNamespaces(() => ({ metadata })), list: async <T>() => listed as readonly T[] },
  });

describe('PodSecurity', () => {
  const configured = (exemptions: JsonObject): PluginConfigurations => ({ podSecurity: { defaults: {}, exemptions } });
  const strict = (): KubeObject => ({ metadata: { name: 'shop', labels: { [`${PSS}enforce`]: 'baseline' } } });

  it('records the reason of an exemption', async () => {
    for (const [exemptions, reason] of [
      [{ namespaces: ['shop'] }, 'namespace'],
      [{ usernames: ['jane'] }, 'user'],
      [{ runtimeClasses: ['vm'] }, 'runtimeClass'],
    ] satisfies [JsonObject, string][]) {
      const { request, notes } = requestOf('pods', pod({ hostPID: true, runtimeClassName: 'vm' }));
      await podSecurity(servicesOf(configured(exemptions), strict().metadata)).validate?.(request);
      assert.deepEqual(notes, { [`${PSS}exempt`]: reason });
    }
  });

  it('warns that the labels of an exempt namespace are ignored', async () => {
    const { request, warnings } = requestOf('namespaces', strict());
    await podSecurity(servicesOf(configured({ namespaces: ['shop'] }))).validate?.(request);
    assert.deepEqual(warnings, [
      'namespace "shop" is exempt from Pod Security, and the policy (enforce=baseline:latest) will be ignored',
    ]);
  });

  it('leaves exempt Pods out of the warning about existing ones', async () => {
    const pods = [pod({ hostPID: true, runtimeClassName: 'vm' }, 'a'), pod({ hostPID: true }, 'b')];
    const { request, warnings } = requestOf('namespaces', strict(), {});
    await podSecurity(servicesOf(configured({ runtimeClasses: ['vm'] }), {}, pods)).validate?.(request);
    assert.deepEqual(warnings.slice(1), ['b: host namespaces']);
  });
});

it('PodNodeSelector treats an empty annotation as no selector, and accepts any label name', async () => {
  const annotations = { 'scheduler.alpha.kubernetes.io/node-selector': '' };
  const { request } = requestOf('pods', pod({ nodeSelector: { constructor: 'a' } }));
  await podNodeSelector(servicesOf({ nodeSelectors: { clusterDefaultNodeSelector: 'b=c' } }, { annotations })).mutate?.(
    request,
  );
  assert.deepEqual(at(request.object, 'spec', 'nodeSelector'), { constructor: 'a' });
});

it('PodTolerationRestriction does not copy malformed tolerations into a Pod', async () => {
  const annotations = { 'scheduler.alpha.kubernetes.io/defaultTolerations': '[{"key":1}]' };
  const plugin = podTolerationRestriction(servicesOf({}, { annotations }));
  await assert.rejects(async () => plugin.mutate?.(requestOf('pods', pod()).request), /cannot unmarshal number/);
});

it('LimitRanger applies defaults to a resized Pod', async () => {
  const range = { spec: { limits: [{ type: 'Container', default: { cpu: '2' } }] } };
  const { request } = requestOf('pods', pod(), pod(), 'resize');
  await limitRanger(servicesOf({}, {}, [range])).mutate?.(request);
  assert.match(JSON.stringify(request.object), /"limits":\{"cpu":"2"\}/);
});

it('ImagePolicyWebhook records the annotations of its webhook, and marks a Pod when it fails open', async (test) => {
  let status: JsonObject = { allowed: true, auditAnnotations: { scan: 'clean' } };
  const hook = await startWebhook((_, response) => sendJson(response, { status }));
  test.after(() => hook.close());
  const imagePolicy = {
    webhook: { url: hook.url, ca: hook.caPem },
    allowMs: 0,
    denyMs: 0,
    retryMs: 0,
    defaultAllow: true,
  };
  const plugin = imagePolicyWebhook(servicesOf({ imagePolicy }));
  const [answered, failed] = [requestOf('pods', pod()), requestOf('pods', pod())];
  await plugin.validate?.(answered.request);
  status = { allowed: 'no' };
  await plugin.validate?.(failed.request);
  assert.deepEqual(answered.notes, { 'imagepolicywebhook.image-policy.k8s.io/scan': 'clean' });
  assert.deepEqual(failed.notes, { 'imagepolicywebhook.image-policy.k8s.io/failed-open': 'true' });
  assert.deepEqual(failed.request.object?.metadata?.annotations, { 'alpha.image-policy.k8s.io/failed-open': 'true' });
});
