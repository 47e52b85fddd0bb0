import { type ConfigKind, readConfigFile } from '../../scheme/config-file.ts';
import { bool, type Infer, list, message, shape, text } from '../../scheme/shapes.ts';

/** The file of --authentication-config, AuthenticationConfiguration. Source: apiserver apis/apiserver/v1/types.go. */

const issuer = shape('apiserver.v1.Issuer', 'The issuer of the tokens.', {
  url: text(1, 'The claim iss, and where discovery begins.', { required: true }),
  discoveryURL: text(2, 'Where the discovery document is, when it is not below url.', { optional: true }),
  certificateAuthority: text(3, "PEM bundle. Defaults to Node's trusted CAs."),
  audiences: list(4, 'string', 'One of them must be in the claim aud.', { required: true, omitted: true }),
  audienceMatchPolicy: text(5, 'MatchAny, with more than one audience.'),
  egressSelectorType: text(6, 'Not supported.'),
});
const claimRule = shape('apiserver.v1.ClaimValidationRule', "A rule that a token's claims must satisfy.", {
  claim: text(1, 'Name of a required claim.'),
  requiredValue: text(2, 'Its value.'),
  expression: text(3, 'CEL on claims; must be true.'),
  message: text(4, 'Error message if the rule fails.'),
});
const prefixed = shape('apiserver.v1.PrefixedClaimOrExpression', 'A claim with a prefix, or an expression.', {
  claim: text(1, 'The name of a claim.'),
  prefix: text(2, "Prefix added to the claim's value.", { optional: true }),
  expression: text(3, 'CEL on claims.'),
});
const claimOrExpression = shape('apiserver.v1.ClaimOrExpression', 'A claim or an expression.', {
  claim: text(1, 'The name of a claim.'),
  expression: text(2, 'CEL on claims.'),
});
const extraMapping = shape('apiserver.v1.ExtraMapping', 'An extra attribute of the user.', {
  key: text(1, 'example.org/name', { required: true }),
  valueExpression: text(2, 'CEL on claims.', { required: true }),
});
const mappings = shape('apiserver.v1.ClaimMappings', 'How claims become a user.', {
  username: message(1, prefixed, 'The name.'),
  groups: message(2, prefixed, 'The groups.'),
  uid: message(3, claimOrExpression, 'The uid.'),
  extra: list(4, extraMapping, 'Extra attributes.'),
});
const userRule = shape('apiserver.v1.UserValidationRule', 'A rule that the user must satisfy.', {
  expression: text(1, 'CEL on user; must be true.', { required: true }),
  message: text(2, 'Error message if the rule fails.'),
});
const jwt = shape('apiserver.v1.JWTAuthenticator', 'An issuer and the mapping of its tokens to users.', {
  issuer: message(1, issuer, 'The issuer of the tokens.'),
  claimValidationRules: list(2, claimRule, "Rules that a token's claims must satisfy."),
  claimMappings: message(3, mappings, 'How claims become a user.'),
  userValidationRules: list(4, userRule, 'Rules that the user must satisfy.'),
});
const condition = shape('apiserver.v1.AnonymousAuthCondition', 'Where requests may be anonymous.', {
  path: text(1, 'The whole path.', { required: true }),
});
const anonymous = shape('apiserver.v1.AnonymousAuthConfig', 'Requests without credentials.', {
  enabled: bool(1, 'They are system:anonymous.', { written: true }),
  conditions: list(
    2,
    condition,
    'Allows anonymous requests only if a condition matches. Empty allows them everywhere.',
  ),
});
const configuration = shape('apiserver.v1.AuthenticationConfiguration', 'How clients authenticate.', {
  apiVersion: text(0, 'apiserver.config.k8s.io/v1'),
  kind: text(0, 'AuthenticationConfiguration'),
  jwt: list(1, jwt, 'Issuers of tokens.'),
  anonymous: message(2, anonymous, 'Requests without credentials.', { optional: true }),
});
export type AuthenticationConfiguration = Infer<typeof configuration>;
export type JwtAuthenticator = Infer<typeof jwt>;
export type ClaimMappings = Infer<typeof mappings>;

const KIND: ConfigKind<AuthenticationConfiguration> = {
  shape: configuration,
  names: ['v1', 'v1beta1', 'v1alpha1'].map(
    (version) => `apiserver.config.k8s.io/${version} AuthenticationConfiguration`,
  ),
};

/** The file as it is written; `configurationErrors` says what is wrong with its content. Errors: ConfigFileError. */
export const parseAuthenticationConfiguration = (source: string): AuthenticationConfiguration =>
  readConfigFile(source, KIND);
