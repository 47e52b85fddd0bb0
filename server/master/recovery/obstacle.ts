import { UsageError } from '../../../config/usage-error.ts';
import { describeLostKeys } from '../settings/start-check.ts';
import { findUnreadable, secretsPrefixOf } from '../settings/stored-secrets.ts';
import { SETTINGS_RECORD } from '../state/settings/record.ts';
import { PROVIDER_CONFIG, SECRETS_ENCRYPTION } from '../state/settings/secret-keys.ts';
import type { GenerationPlan } from './plan.ts';
import type { StoreView } from './point.ts';
import { findSettingsError, type Planner } from './prepare.ts';
import { findMissingStores } from './settings.ts';

/** Returns why a restored master in the directory with `pki` would not start, if it would not. Errors: of the store. */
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
  const needsKeys = SETTINGS_RECORD.in(point.records)?.encrypts === true && flags[SECRETS_ENCRYPTION] !== null;
  if (fault !== undefined || !needsKeys) return fault;
  const lost = await findUnreadable(store.under(secretsPrefixOf(settings)), settings);
  if (lost === undefined) return undefined;
  const isOverridden = PROVIDER_CONFIG in flags && PROVIDER_CONFIG in known.point.values;
  const advice = isOverridden ? `. To use the keys that the cluster had at this point, omit --${PROVIDER_CONFIG}` : '';
  return new UsageError(describeLostKeys(lost, planner.pki) + advice, { isTransient: true });
}
