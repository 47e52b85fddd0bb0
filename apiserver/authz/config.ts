import { type ConfigKind, readConfigFile } from '../scheme/config-file.ts';
import { bool, type Infer, list, message, shape, text } from '../scheme/shapes.ts';

/** The file of --authorization-config, AuthorizationConfiguration. Source: apiserver apis/apiserver/v1/types.go. */

const connection = shape('apiserver.v1.WebhookConnectionInfo', 'Connection settings for the webhook.', {
  type: text(1, 'KubeConfigFile', { required: true }),
  kubeConfigFile: text(2, 'Absolute path of the kubeconfig file.', { optional: true }),
});
const condition = shape('apiserver.v1.WebhookMatchCondition', 'Condition for calling the webhook.', {
  expression: text(1, 'CEL expression over `request`, the spec of a SubjectAccessReview.', { required: true }),
});
const webhook = shape('apiserver.v1.WebhookConfiguration', 'Connection settings of a webhook.', {
  authorizedTTL: text(1, 'Duration for which to cache an approval. Defaults to 5m.', { default: '5m' }),
  cacheAuthorizedRequests: bool(2, 'Whether to cache approvals. Defaults to true.', { optional: true, default: true }),
  unauthorizedTTL: text(3, 'Duration for which to cache a denial. Defaults to 30s.', { default: '30s' }),
  cacheUnauthorizedRequests: bool(4, 'Whether to cache denials. Defaults to true.', { optional: true, default: true }),
  timeout: text(5, 'Timeout of one call. At most 30s.', { required: true }),
  subjectAccessReviewVersion: text(6, 'Version of SubjectAccessReview to send: v1 or v1beta1.', { required: true }),
  matchConditionSubjectAccessReviewVersion: text(7, 'v1', { required: true }),
  failurePolicy: text(8, 'Decision when the call fails: NoOpinion or Deny.', { required: true }),
  connectionInfo: message(9, connection, 'Connection settings for the webhook.'),
  matchConditions: list(10, condition, 'The webhook is called if all conditions match.'),
});
const authorizer = shape('apiserver.v1.AuthorizerConfiguration', 'One authorizer.', {
  type: text(1, 'Type of the authorizer: Webhook, RBAC, Node, AlwaysAllow or AlwaysDeny.', { required: true }),
  name: text(2, 'Name of the authorizer, used in messages.', { required: true }),
  webhook: message(3, webhook, 'Webhook settings. Required when `type` is Webhook.', { optional: true }),
});
const configuration = shape('apiserver.v1.AuthorizationConfiguration', 'The authorizers of an API server, in order.', {
  apiVersion: text(0, 'apiserver.config.k8s.io/v1'),
  kind: text(0, 'AuthorizationConfiguration'),
  authorizers: list(1, authorizer, 'Authorizers, consulted in order.', { required: true, omitted: true }),
});
export type AuthorizationConfiguration = Infer<typeof configuration>;
export type AuthorizerConfiguration = Infer<typeof authorizer>;
export type WebhookConfiguration = Infer<typeof webhook>;

const KIND: ConfigKind<AuthorizationConfiguration> = {
  shape: configuration,
  names: ['v1', 'v1beta1', 'v1alpha1'].map(
    (version) => `apiserver.config.k8s.io/${version} AuthorizationConfiguration`,
  ),
};

/** Parses the file without validating it; see `authorizerErrors`. Errors: ConfigFileError. */
export const parseAuthorizationConfiguration = (source: string): AuthorizationConfiguration =>
  readConfigFile(source, KIND);
