import type { ResourceDefinition } from '../registry/definition.ts';
import type { RequestContext } from '../request.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { KindShape } from '../scheme/shapes.ts';
import { defineKind, type KindFacts } from './define-kind.ts';

/** Handles a posted review and returns it with its status. Errors: ApiError. */
export type ReviewHandler<T> = (review: T, context: RequestContext) => Promise<T>;

/** Defines a kind that is not stored: a client can only create it, and receives the handler's result. */
export function defineReview<T>(
  shape: KindShape<T>,
  facts: Pick<KindFacts<T>, 'plural' | 'scope'>,
  handler: ReviewHandler<T>,
): ResourceDefinition {
  const virtualCreate = handler as unknown as ReviewHandler<KubeObject>;
  return { ...defineKind(shape, facts), verbs: ['create'], stored: false, strategy: { virtualCreate } };
}
