import { type ConfigKind, readConfigFile } from '../../scheme/config-file.ts';
import { bool, type Infer, list, message, shape, text } from '../../scheme/shapes.ts';

/** The file of --authentication-config, AuthenticationConfiguration. Source: apiserver apis/apiserver/v1/types.go. */

const issuer = shape('apiserver.v1.Issuer', 'The issuer of the tokens.', {
  url: text(1, 'Issuer URL. It must equal the `iss` claim and is the base for discovery.', { required: true }),
  discoveryURL: text(2, 'URL of the discovery document, if it is not under `url`.', { optional: true }),
  certificateAuthority: text(3, "PEM bundle. Defaults to Node's trusted CAs."),
  audiences: list(4, 'string', 'Accepted audiences. The `aud` claim must contain one of them.', {
    required: true,
    omitted: true,
  }),
  audienceMatchPolicy: text(5, 'Must be MatchAny if there is more than one audience.'),
  egressSelectorType: text(6, 'Not supported.'),
});
const claimRule = shape('apiserver.v1.ClaimValidationRule', "A rule that a token's claims must satisfy.", {
  claim: text(1, 'Name of a required claim.'),
  requiredValue: text(2, 'Value that the claim must have.'),
  expression: text(3, 'CEL expression over `claims` that must evaluate to true.'),
  message: text(4, 'Error message if the rule fails.'),
});
const prefixed = shape('apiserver.v1.PrefixedClaimOrExpression', 'A claim with a prefix, or an expression.', {
  claim: text(1, 'The name of a claim.'),
  prefix: text(2, "Prefix added to the claim's value.", { optional: true }),
  expression: text(3, 'CEL expression over `claims` that computes the value.'),
});
const claimOrExpression = shape('apiserver.v1.ClaimOrExpression', 'A claim or an expression.', {
  claim: text(1, 'The name of a claim.'),
  expression: text(2, 'CEL expression over `claims` that computes the value.'),
});
const extraMapping = shape('apiserver.v1.ExtraMapping', 'An extra attribute of the user.', {
  key: text(1, 'example.org/name', { required: true }),
  valueExpression: text(2, 'CEL expression over `claims` that computes the value.', { required: true }),
});
const mappings = shape('apiserver.v1.ClaimMappings', 'Maps the claims of a token to user attributes.', {
  username: message(1, prefixed, 'Source of the username.'),
  groups: message(2, prefixed, 'Source of the groups.'),
  uid: message(3, claimOrExpression, 'Source of the UID.'),
  extra: list(4, extraMapping, 'Sources of the extra attributes.'),
});
const userRule = shape('apiserver.v1.UserValidationRule', 'A rule that the user must satisfy.', {
  expression: text(1, 'CEL expression over `user` that must evaluate to true.', { required: true }),
  message: text(2, 'Error message if the rule fails.'),
});
const jwt = shape('apiserver.v1.JWTAuthenticator', 'An issuer and the mapping of its tokens to users.', {
  issuer: message(1, issuer, 'The issuer of the tokens.'),
  claimValidationRules: list(2, claimRule, "Rules that a token's claims must satisfy."),
  claimMappings: message(3, mappings, 'Maps the claims of a token to user attributes.'),
  userValidationRules: list(4, userRule, 'Rules that the user must satisfy.'),
});
const condition = shape('apiserver.v1.AnonymousAuthCondition', 'A path on which anonymous requests are allowed.', {
  path: text(1, 'Exact URL path.', { required: true }),
});
const anonymous = shape('apiserver.v1.AnonymousAuthConfig', 'Settings for requests without credentials.', {
  enabled: bool(1, 'Whether to authenticate such requests as `system:anonymous`.', { written: true }),
  conditions: list(
    2,
    condition,
    'Allows anonymous requests only if a condition matches. Empty allows them everywhere.',
  ),
});
const configuration = shape(
  'apiserver.v1.AuthenticationConfiguration',
  'Authentication configuration of the API server.',
  {
    apiVersion: text(0, 'apiserver.config.k8s.io/v1'),
    kind: text(0, 'AuthenticationConfiguration'),
    jwt: list(1, jwt, 'JWT authenticators, one for each issuer.'),
    anonymous: message(2, anonymous, 'Settings for requests without credentials.', { optional: true }),
  },
);
export type AuthenticationConfiguration = Infer<typeof configuration>;
export type JwtAuthenticator = Infer<typeof jwt>;
export type ClaimMappings = Infer<typeof mappings>;

const KIND: ConfigKind<AuthenticationConfiguration> = {
  shape: configuration,
  names: ['v1', 'v1beta1', 'v1alpha1'].map(
    (version) => `apiserver.config.k8s.io/${version} AuthenticationConfiguration`,
  ),
};

/** Parses the file without validating it; see `configurationErrors`. Errors: ConfigFileError. */
export const parseAuthenticationConfiguration = (source: string): AuthenticationConfiguration =>
  readConfigFile(source, KIND);
