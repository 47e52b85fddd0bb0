import type { Deployment } from '../../api/apps/deployment.ts';
import type { CronJob } from '../../api/batch/cron-job.ts';
import type { Pod } from '../../api/core/pod.ts';
import type { PodTemplateSpec } from '../../api/core/pod-spec/pod-spec.ts';
import type { PodTemplate } from '../../api/core/pod-template.ts';
import type { ReplicationController } from '../../api/core/replication-controller.ts';
import { same } from '../../api/meta/rules.ts';
import { type KubeObject, ownOf } from '../../scheme/json.ts';
import type { Release } from '../../scheme/releases.ts';
import { changeOf, containersOf, joined } from '../object-of.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../plugin.ts';
import { checkNamespace } from '../pod-security/namespaces.ts';
import { defaultPolicyOf, PREFIX, policyOf } from '../pod-security/policy.ts';
import { type Standard, standardText, violationsOf, violationsText } from '../pod-security/standards.ts';
import { refused } from '../refusal.ts';
import { type AdmissionServices, requireNamespace } from '../services.ts';

type Template = PodTemplateSpec | undefined;
const inSpec = (object: KubeObject): Template => (object as ReplicationController | Deployment).spec.template;
/** Finds the Pod template of each workload kind. */
const TEMPLATES: Readonly<Record<string, (object: KubeObject) => Template>> = {
  podtemplates: (object) => (object as PodTemplate).template,
  replicationcontrollers: inSpec,
  'replicasets.apps': inSpec,
  'deployments.apps': inSpec,
  'statefulsets.apps': inSpec,
  'daemonsets.apps': inSpec,
  'jobs.batch': inSpec,
  'cronjobs.batch': (object) => (object as CronJob).spec.jobTemplate.spec.template,
};
const CHECKED_SUBRESOURCES = ['', 'ephemeralcontainers', 'resize'];

/**
 * Holds the Pods of a namespace to the Pod Security Standard that its labels name, and warns about templates that would
 * break it. Source: pod-security-admission/admission.
 */
export function podSecurity({
  objects,
  settings,
  features: { release },
  podSecurityCounters: counters,
}: Pick<AdmissionServices, 'features' | 'objects' | 'settings' | 'podSecurityCounters'>): AdmissionPlugin {
  const { defaults = {}, exemptions = {} } = settings.plugins?.podSecurity ?? {};
  const usual = defaultPolicyOf(defaults).policy;
  const exemptionOf = ({ namespace, context }: AdmissionRequest, { spec }: PodTemplateSpec): string | undefined => {
    if (exemptions.namespaces?.includes(namespace)) return 'namespace';
    if (exemptions.usernames?.includes(context.user.name)) return 'user';
    return exemptions.runtimeClasses?.includes(spec.runtimeClassName ?? '') ? 'runtimeClass' : undefined;
  };
  return {
    name: 'PodSecurity',
    async validate(request) {
      const { namespace, context } = request;
      if (changeOf(request, 'namespaces') !== undefined)
        return checkNamespace(request, { objects, usual, exemptions, release });
      const pod = changedPod(request);
      const template = pod ?? templateOf(request);
      if (template === undefined) return;
      const exemption = exemptionOf(request, template);
      if (exemption !== undefined) {
        counters?.exempted(request);
        return context.audit?.annotate(`${PREFIX}exempt`, exemption);
      }
      const found = await requireNamespace(objects, namespace, context);
      const { policy, errors } = policyOf(found.metadata?.labels, usual);
      if (errors.length > 0) {
        counters?.misconfigured(request);
        const why = joined(errors.map(({ field, message }) => `${field}: ${message}`));
        context.audit?.annotate(`${PREFIX}error`, `Failed to parse policy: ${why}`);
      }
      const describe = (mode: 'enforce' | 'audit' | 'warn'): string | undefined => {
        const text = violationText(policy[mode], template, release);
        if (text !== undefined || mode === 'enforce')
          counters?.evaluated(request, { decision: text ? 'deny' : 'allow', mode, ...labelsOf(policy[mode], release) });
        return text;
      };
      const audited = describe('audit');
      if (audited !== undefined) context.audit?.annotate(`${PREFIX}audit-violations`, `would violate ${audited}`);
      if (pod !== undefined) {
        context.audit?.annotate(`${PREFIX}enforce-policy`, standardText(policy.enforce));
        const enforced = describe('enforce');
        if (enforced !== undefined) throw refused(request, `violates ${enforced}`);
      }
      const warned = describe('warn');
      if (warned !== undefined) context.warn(`would violate ${warned}`);
    },
  };
}

/** Returns the Pod of a request that creates one or changes its images; other changes cannot make it less secure. */
function changedPod(request: AdmissionRequest): Pod | undefined {
  const change = changeOf<Pod>(request, 'pods', CHECKED_SUBRESOURCES);
  const imagesOf = ({ spec }: Pod) => containersOf(spec).map(([{ name, image }]) => [name, image]);
  return change?.old !== undefined && same(imagesOf(change.object), imagesOf(change.old)) ? undefined : change?.object;
}

function templateOf({ definition: { group, plural }, subresource, object }: AdmissionRequest): Template {
  if (object === undefined || subresource !== '') return undefined;
  return ownOf(TEMPLATES, group === '' ? plural : `${plural}.${group}`)?.(object);
}

/** Names a standard and the rules of it that a Pod breaks. Returns undefined if it breaks none. */
function violationText(standard: Standard, pod: PodTemplateSpec, release: Release): string | undefined {
  const violations = violationsOf(standard, pod, release);
  return violations.length === 0 ? undefined : `PodSecurity "${standardText(standard)}": ${violationsText(violations)}`;
}

/** All versions after the served release share one label, so that namespaces cannot add rows without end. */
function labelsOf(standard: Standard, release: Release): { readonly level: string; readonly version: string } {
  const [level = '', version = ''] = standardText(standard).split(':');
  const minorOf = (text: string): number => Number(text.split('.')[1]);
  if (level === 'privileged' || version === 'latest') return { level, version: 'latest' };
  return { level, version: minorOf(version) <= minorOf(release) ? version : 'future' };
}
