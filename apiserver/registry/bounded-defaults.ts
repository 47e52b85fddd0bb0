import { tooLarge } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { SCHEME_LIMITS } from '../scheme/limits.ts';
import { countValues, TooManyValues } from '../scheme/value-count.ts';
import { limitWork, WorkExceeded } from '../scheme/work.ts';
import { applyAllDefaults } from './stored-form.ts';
import type { WriteTarget } from './write-target.ts';

/**
 * Applies the defaults to the object of a write, and checks the number of its values, to which patches and defaults add.
 * It may always have as many as `old`. The server's own writes are exempt. Errors: ApiError 413.
 */
export function applyBoundedDefaults({ definition, options }: WriteTarget, object: KubeObject, old?: KubeObject): void {
  const { maxValues } = SCHEME_LIMITS;
  try {
    limitWork(() => applyAllDefaults(definition, object, options));
  } catch (error) {
    throw error instanceof WorkExceeded ? tooLarge(`the defaults of the schema take ${error.message}`) : error;
  }
  if (options.context === undefined || options.context.isInternal) return;
  const count = ownValues(object);
  if (count > maxValues && (old === undefined || count > ownValues(old))) throw new TooManyValues(maxValues);
}

/** The managed fields grow with the rest, and are the server's own addition. */
const ownValues = ({ metadata, ...content }: KubeObject): number =>
  countValues(content) + countValues({ ...metadata, managedFields: null });
