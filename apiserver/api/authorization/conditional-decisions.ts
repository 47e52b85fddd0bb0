import type { Schema } from '../../scheme/schema.ts';
import { list, message, shape, text } from '../../scheme/shapes.ts';

/** Decisions that depend on the object of a request. Keelson decodes these fields, and decides without conditions. */

const PREFIX = 'io.k8s.api.authorization.v1';
const OPTIONAL = { optional: true } as const;
const GATED = { optional: true, since: '1.38', gate: 'ConditionalAuthorization' } as const;
const TYPES = ['Allow', 'ConditionsMap', 'Deny', 'NoOpinion', 'Union'];

const options = shape(`${PREFIX}.AuthorizationOptions`, 'Capabilities of the client of a review.', {
  handledDecisionTypes: list(1, 'string', 'Types of decisions that the client understands.', {
    required: true,
    listType: 'set',
    enum: TYPES,
  }),
});

const condition = shape(`${PREFIX}.Condition`, 'A test of the object of a request.', {
  id: text(1, 'Identifier of the condition, unique within the decision.', { required: true }),
  condition: text(2, 'Expression to evaluate.'),
  type: text(3, 'Language of the expression.'),
  description: text(4, 'Human-readable explanation of the condition.'),
});

const BY_ID = { listType: 'map', listMapKeys: ['id'] } as const;
const conditionsMap = shape(`${PREFIX}.ConditionsMap`, 'Conditions, by their effect.', {
  denyConditions: list(1, condition, 'Conditions that deny the request.', BY_ID),
  noOpinionConditions: list(2, condition, 'Conditions that leave the request to the next authorizer.', BY_ID),
  allowConditions: list(3, condition, 'Conditions that allow the request.', BY_ID),
});

const unconditional = shape(`${PREFIX}.UnconditionalDecision`, 'Details of a decision without conditions.', {
  reason: text(1, 'Human-readable explanation of the decision.'),
  evaluationError: text(2, 'Error that occurred during authorization.'),
});

const decision = shape(`${PREFIX}.ConditionsAwareDecision`, 'A decision, which may have conditions.', {
  type: text(1, 'Type of the decision, which determines the other field that is set.', { required: true, enum: TYPES }),
  deny: message(2, unconditional, 'Set if the request is denied.', OPTIONAL),
  noOpinion: message(3, unconditional, 'Set if the authorizer has no opinion.', OPTIONAL),
  allow: message(4, unconditional, 'Set if the request is allowed.', OPTIONAL),
  conditionsMap: message(5, conditionsMap, 'Set if the decision has conditions.', OPTIONAL),
  union: list(6, { lazy: (): Schema => namedDecision }, 'Decisions of several authorizers, in order.', {
    listType: 'map',
    listMapKeys: ['authorizerName'],
  }),
});

const namedDecision: Schema = shape(`${PREFIX}.NamedConditionsAwareDecision`, 'The decision of one authorizer.', {
  authorizerName: text(1, 'Name of the authorizer.', { required: true }),
  decision: message(2, decision, 'Decision of the authorizer.', { required: true }),
});

/** Returns the field of a review's spec that asks for conditions. */
export const authorizationOptions = (number: number) =>
  message(number, options, 'Capabilities of the client. Alpha; ignored.', GATED);

/** The field of a review's status that has the conditions. */
export const conditionalDecision = message(5, decision, 'Decision with conditions. Alpha; never set.', GATED);
