import { CostExceeded, EvaluationError } from '../../cel/errors.ts';
import { compileExpression, type Program } from '../../cel/program.ts';
import { List, type Value, valueFrom } from '../../cel/values.ts';
import type { UserInfo } from '../../request.ts';
import { isArray, type Json, type JsonObject } from '../../scheme/json.ts';
import { userInfoJson } from '../reviews.ts';
import { ABOUT_CLAIMS, ABOUT_USER, CLAIMS, USER } from './claim-expressions.ts';
import { ClaimsError, decodeText, mismatch } from './claim-types.ts';
import type { JwtAuthenticator } from './config.ts';

/** Maps the claims of a verified token to a user. Errors: ClaimsError. */
export type UserOf = (claims: JsonObject) => UserInfo;

/**
 * Compiles the mappings and rules of a validated issuer configuration. Source: apiserver
 * plugin/pkg/authenticator/token/oidc.
 */
export function userMapping(config: JwtAuthenticator): UserOf {
  const { username, groups, uid, extra = [] } = config.claimMappings;
  const nameOf = username.expression ? textBy(username.expression, 'username') : claimedName(username);
  const groupsOf = groups.expression ? textsBy(groups.expression, 'group') : claimedGroups(groups);
  const uidOf = uid.expression ? textBy(uid.expression, 'uid') : claimedUid(uid.claim ?? '');
  const extras = extra.map(({ key, valueExpression }) => [key, textsBy(valueExpression, 'extra')] as const);
  const checkClaims = claimRules(config.claimValidationRules ?? []);
  const checkUser = userRules(config.userValidationRules ?? []);
  return (claims) => {
    const name = nameOf(claims);
    if (username.expression && name === '') throw new ClaimsError('empty username via CEL expression is not allowed');
    const user: UserInfo = {
      name,
      groups: groupsOf(claims),
      uid: uidOf(claims),
      extra: {
        ...(typeof claims['jti'] === 'string' && claims['jti'] !== ''
          ? { 'authentication.kubernetes.io/credential-id': [`JTI=${claims['jti']}`] }
          : {}),
        ...Object.fromEntries(
          extras.map(([key, valuesOf]) => [key, valuesOf(claims)] as const).filter(([, values]) => values.length > 0),
        ),
      },
    };
    checkClaims(claims);
    checkUser(user);
    return user;
  };
}

function textClaim(claims: JsonObject, claim: string, what: string): string {
  const value = claims[claim];
  if (value === undefined) throw new ClaimsError(`parse ${what} ${JSON.stringify(claim)}: claim not present`);
  return decodeText(value, `parse ${what} ${JSON.stringify(claim)}`);
}

const claimedName =
  ({ claim = '', prefix = '' }: JwtAuthenticator['claimMappings']['username']) =>
  (claims: JsonObject): string => {
    const name = textClaim(claims, claim, 'username claims');
    const verified = claims['email_verified'];
    // An issuer that does not verify addresses could let a user claim the address of another one.
    if (claim === 'email' && verified !== undefined && verified !== true)
      throw verified === false || verified === null
        ? new ClaimsError('email not verified')
        : mismatch(verified, 'bool', "parse 'email_verified' claim");
    return `${prefix}${name}`;
  };

const claimedGroups =
  ({ claim = '', prefix = '' }: JwtAuthenticator['claimMappings']['groups']) =>
  (claims: JsonObject): readonly string[] => {
    if (claim === '') return [];
    const value = claims[claim];
    if (value === undefined) {
      refuseDistributed(claims, claim);
      return [];
    }
    const groups = value === null ? [] : isArray(value) ? value : [value];
    const what = `parse groups claim ${JSON.stringify(claim)}`;
    if (groups.some((group) => group !== null && typeof group !== 'string')) throw mismatch(value, 'string', what);
    return groups.map((group) => `${prefix}${decodeText(group, what)}`);
  };

/** Rejects distributed claims, because ignoring them would give the user fewer groups than the issuer intends. */
function refuseDistributed(claims: JsonObject, claim: string): void {
  const names = claims['_claim_names'];
  if (names !== undefined && claims['_claim_sources'] === undefined)
    throw new ClaimsError('could not expand distributed claims: oidc: no claim sources');
  if (typeof names === 'object' && names !== null && claim in names)
    throw new ClaimsError('could not expand distributed claims: they are not supported');
}

const claimedUid =
  (claim: string) =>
  (claims: JsonObject): string =>
    claim === '' ? '' : textClaim(claims, claim, 'uid claim');

function textBy(expression: string, what: string): (claims: JsonObject) => string {
  const program = compileExpression(expression, ABOUT_CLAIMS);
  return (claims) => {
    const value = onClaims(program, claims, `${what} claim expression`);
    if (typeof value === 'string') return value;
    throw new ClaimsError(`error evaluating ${what} claim expression: ${what} claim expression must return a string`);
  };
}

/** Compiles an expression that yields a string or a list of strings. Empty strings are dropped. */
function textsBy(expression: string, what: string): (claims: JsonObject) => readonly string[] {
  const program = compileExpression(expression, ABOUT_CLAIMS);
  const shown = what === 'extra' ? `${expression}: ` : '';
  return (claims) => {
    const value = onClaims(program, claims, `${what} claim expression`);
    const values = value === null ? [] : value instanceof List ? value.values() : [value];
    if (values.every((one): one is string => typeof one === 'string')) return values.filter((one) => one !== '');
    throw new ClaimsError(
      `error evaluating ${what} claim expression: ${shown}expression must return a string or a list of strings`,
    );
  };
}

function onClaims(program: Program, claims: JsonObject, what: string): Value {
  return evaluated(program, { claims: valueFrom(claims as Json, CLAIMS) }, what);
}

function evaluated(program: Program, variables: Record<string, Value>, what: string): Value {
  try {
    return program.run(variables);
  } catch (error) {
    if (error instanceof EvaluationError || error instanceof CostExceeded)
      throw new ClaimsError(`error evaluating ${what}: ${error.message}`);
    throw error;
  }
}

function claimRules(rules: NonNullable<JwtAuthenticator['claimValidationRules']>): (claims: JsonObject) => void {
  const required = rules.filter(({ claim = '' }) => claim !== '');
  const holds = conditions(
    rules.filter(({ expression = '' }) => expression !== ''),
    { about: ABOUT_CLAIMS, what: 'claim validation expression' },
  );
  return (claims) => {
    for (const { claim = '', requiredValue = '' } of required) {
      if (claims[claim] === undefined) throw new ClaimsError(`required claim ${claim} not present in ID token`);
      const value = decodeText(claims[claim], `parse claim ${claim}`);
      if (value !== requiredValue)
        throw new ClaimsError(`required claim ${claim} value does not match. Got = ${value}, want = ${requiredValue}`);
    }
    holds({ claims: valueFrom(claims as Json, CLAIMS) });
  };
}

function userRules(rules: NonNullable<JwtAuthenticator['userValidationRules']>): (user: UserInfo) => void {
  const holds = conditions(rules, { about: ABOUT_USER, what: 'user info validation rule' });
  return (user) => holds({ user: valueFrom(userInfoJson(user), USER) });
}

function conditions(
  rules: readonly { readonly expression?: string | undefined; readonly message?: string | undefined }[],
  { about, what }: { readonly about: typeof ABOUT_CLAIMS; readonly what: string },
): (variables: Record<string, Value>) => void {
  const programs = rules.map(({ expression = '', message }) => ({
    program: compileExpression(expression, about),
    why: `validation expression '${expression}' failed: ${message ?? ''}`,
  }));
  return (variables) => {
    for (const { program, why } of programs)
      if (evaluated(program, variables, what) !== true) throw new ClaimsError(`error evaluating ${what}: ${why}`);
  };
}
