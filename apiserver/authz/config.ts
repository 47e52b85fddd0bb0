import { type ConfigKind, readConfigFile } from '../scheme/config-file.ts';
import { bool, type Infer, list, message, shape, text } from '../scheme/shapes.ts';

/** The file of --authorization-config, AuthorizationConfiguration. Source: apiserver apis/apiserver/v1/types.go. */

const connection = shape('apiserver.v1.WebhookConnectionInfo', 'Where the webhook is.', {
  type: text(1, 'KubeConfigFile', { required: true }),
  kubeConfigFile: text(2, 'Its absolute path.', { optional: true }),
});
const condition = shape('apiserver.v1.WebhookMatchCondition', 'Condition for calling the webhook.', {
  expression: text(1, 'CEL on request, the spec of a SubjectAccessReview.', { required: true }),
});
const webhook = shape('apiserver.v1.WebhookConfiguration', 'Connection settings of a webhook.', {
  authorizedTTL: text(1, 'How long a yes is good.', { default: '5m' }),
  cacheAuthorizedRequests: bool(2, 'Keep them.', { optional: true, default: true }),
  unauthorizedTTL: text(3, 'How long a no is good.', { default: '30s' }),
  cacheUnauthorizedRequests: bool(4, 'Keep them.', { optional: true, default: true }),
  timeout: text(5, 'Of one question; at most 30s.', { required: true }),
  subjectAccessReviewVersion: text(6, 'v1 or v1beta1.', { required: true }),
  matchConditionSubjectAccessReviewVersion: text(7, 'v1', { required: true }),
  failurePolicy: text(8, 'NoOpinion or Deny.', { required: true }),
  connectionInfo: message(9, connection, 'Where it is.'),
  matchConditions: list(10, condition, 'The webhook is called if all conditions match.'),
});
const authorizer = shape('apiserver.v1.AuthorizerConfiguration', 'One authorizer.', {
  type: text(1, 'Webhook, RBAC, Node, AlwaysAllow or AlwaysDeny.', { required: true }),
  name: text(2, 'For messages.', { required: true }),
  webhook: message(3, webhook, 'Of the type Webhook.', { optional: true }),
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

/** The file as it is written; `authorizerErrors` says what is wrong with its content. Errors: ConfigFileError. */
export const parseAuthorizationConfiguration = (source: string): AuthorizationConfiguration =>
  readConfigFile(source, KIND);
