import { dirname } from 'node:path';
import { UsageError } from '../../../config/usage-error.ts';
import { describeUnreadable, findKeyObstacle, GIVE_UP_FLAG } from '../settings/encryption/restored.ts';
import { surveyObjects } from '../settings/encryption/survey.ts';
import { SETTINGS_RECORD } from '../state/settings/record.ts';
import type { GenerationPlan } from './plan.ts';
import type { StoreView } from './point.ts';
import { findSettingsError, type Planner } from './prepare.ts';
import { findMissingStores } from './settings.ts';

/**
 * Returns why a restored master in the directory with `pki` would not start, if it would not. It warns of unreadable
 * objects that are no obstacle. Errors: those of the store.
 */
export async function findObstacle(
  planned: GenerationPlan,
  store: StoreView,
  planner: Planner & { readonly pki: string },
): Promise<UsageError | undefined> {
  const { settings, known, point } = planned;
  const { flags = {} } = planned.source;
  const missing = findMissingStores(known.point, flags);
  if (missing !== undefined) return new UsageError(missing);
  const fault = await findSettingsError(planned, planner);
  if (fault !== undefined || SETTINGS_RECORD.in(point.records)?.encrypts !== true) return fault;
  const { host, pki, given } = planner;
  if (given?.get(GIVE_UP_FLAG)) return undefined;
  const source = { under: store.under, host, pki, flags, original: known.stored && known.point };
  const survey = await surveyObjects(settings, source);
  const obstacle = await findKeyObstacle(survey, source);
  if (obstacle === undefined && survey.unreadable.length > 0) host.warn(describeUnreadable(survey, dirname(pki)));
  return obstacle;
}
