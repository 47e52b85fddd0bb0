import { toleration } from '../../api/core/pod-spec/scheduling.ts';
import { scopedResourceSelectorRequirement } from '../../api/core/resource-quota.ts';
import { bool, type Infer, int32, int64, list, map, message, rawExtension, shape, text } from '../../scheme/shapes.ts';

/**
 * The configuration files of admission plugins. Sources: apiserver pkg/apis/apiserver,
 * plugin/pkg/admission/<plugin>/config.go.
 */

const pluginConfiguration = shape('AdmissionPluginConfiguration', 'The configuration of one plugin.', {
  name: text(1, 'The plugin.'),
  path: text(2, 'Path of the configuration file, relative to this file.'),
  configuration: rawExtension(3, 'The same in place.', { optional: true }),
});
export const admissionConfiguration = shape('AdmissionConfiguration', 'Configuration of the admission plugins.', {
  plugins: list(1, pluginConfiguration, 'One each.'),
});

const eventLimit = shape('Limit', 'Rate limits for events.', {
  type: text(1, 'Scope of a bucket: Server, Namespace, User or SourceAndObject.'),
  qps: int32(2, 'Events a second.'),
  burst: int32(3, 'Events at once.'),
  cacheSize: int32(4, 'Buckets that are remembered.'),
});
export type EventLimit = Infer<typeof eventLimit>;
export const eventRateLimits = shape('Configuration', 'Limits on events.', {
  limits: list(1, eventLimit, 'All limits apply.'),
});

export const podTolerations = shape('Configuration', 'Tolerations of Pods in namespaces that set no default.', {
  default: list(1, toleration, 'Every Pod gets them.'),
  whitelist: list(2, toleration, 'No Pod may have others.'),
});
export type PodTolerations = Infer<typeof podTolerations>;

export const podNodeSelectors = shape('PodNodeSelector', 'Node selectors by namespace.', {
  podNodeSelectorPluginConfig: map(
    1,
    'string',
    'Node selectors allowed per namespace; clusterDefaultNodeSelector is the default for all.',
  ),
});

const limitedResource = shape('LimitedResource', 'A resource that can be consumed only under a quota.', {
  apiGroup: text(1, 'Its API group; empty: core.'),
  resource: text(2, 'The resource whose objects use it, such as pods.'),
  matchContains: list(3, 'string', 'Substrings of the names of consumed resources.'),
  matchScopes: list(4, scopedResourceSelectorRequirement, 'Objects that need a quota with such a scope.'),
});
export type LimitedResource = Infer<typeof limitedResource>;
export const resourceQuotaConfiguration = shape('ResourceQuotaConfiguration', '', {
  limitedResources: list(1, limitedResource, 'Resources that require a quota.'),
});

export const webhookAdmissionConfiguration = shape('WebhookAdmissionConfiguration', '', {
  kubeConfigFile: text(1, 'Kubeconfig whose users are the credentials for webhooks.'),
});

const imagePolicy = shape('ImagePolicy', 'The webhook that decides about images.', {
  kubeConfigFile: text(1, 'Kubeconfig of the webhook.'),
  allowTTL: int64(2, 'Seconds that a yes is remembered.'),
  denyTTL: int64(3, 'Seconds that a no is remembered.'),
  retryBackoff: int64(4, 'Milliseconds before the first retry.'),
  defaultAllow: bool(5, 'The decision when the webhook does not answer.'),
});
export type ImagePolicyFile = Infer<typeof imagePolicy>;
export const imagePolicyFile = shape('ImagePolicyWebhook', '', {
  imagePolicy: message(1, imagePolicy, 'Its settings.'),
});

const podSecurityDefaults = shape('PodSecurityDefaults', 'Defaults for namespaces without labels.', {
  enforce: text(1, 'Level that Pods must keep.'),
  'enforce-version': text(2, 'Its version.'),
  audit: text(3, 'Level that the audit log notes.'),
  'audit-version': text(4, 'Its version.'),
  warn: text(5, 'Level that clients are warned about.'),
  'warn-version': text(6, 'Its version.'),
});
export type PodSecurityDefaults = Infer<typeof podSecurityDefaults>;
const podSecurityExemptions = shape('PodSecurityExemptions', 'Whose Pods are not judged.', {
  usernames: list(1, 'string', 'Exempt users.'),
  namespaces: list(2, 'string', 'Where they are.'),
  runtimeClasses: list(3, 'string', 'Exempt runtime classes.'),
});
export const podSecurityConfiguration = shape('PodSecurityConfiguration', '', {
  defaults: message(1, podSecurityDefaults, 'Defaults for namespaces without labels.'),
  exemptions: message(2, podSecurityExemptions, 'Whose Pods are not judged.'),
});
export type PodSecurityConfiguration = Infer<typeof podSecurityConfiguration>;
