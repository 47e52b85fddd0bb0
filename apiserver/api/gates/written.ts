import type { Origin } from '../../cel/environment.ts';
import { isStoredExpression } from '../../scheme/stored-expressions.ts';
import { serves } from './serving.ts';

/** The origin of the expressions in the object that is being validated. */
export const WRITTEN: Origin = { serves, isStored: isStoredExpression };
