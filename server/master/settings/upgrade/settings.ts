/** Tries the cluster's settings with another release. */

import type { Release } from '../../../../apiserver/scheme/releases.ts';
import { apiServerSettings } from '../../../../config/apiserver/options.ts';
import type { ApiServerSettings } from '../../../../config/apiserver/settings.ts';
import { Settings } from '../../../../config/settings.ts';
import { UsageError } from '../../../../config/usage-error.ts';
import type { MasterMachine } from '../../state/directory.ts';
import { withRelease } from '../../state/settings/release.ts';
import { applyChanges, type ClusterSettings, textIn } from '../../state/settings/values.ts';
import { trySettings } from '../convert.ts';

/** The settings of an API server without the parts that its release rejects, and the reasons. */
export interface Trial {
  /** Undefined if an error could not be traced to one setting. */
  readonly settings: ApiServerSettings | undefined;
  readonly errors: readonly UsageError[];
}

/** Reads the settings as an API server of `release` would. Errors: DiskError. */
export async function tryRelease(machine: MasterMachine, cluster: ClusterSettings, release: Release): Promise<Trial> {
  const errors: UsageError[] = [];
  // A server reports only its first error, so each round omits the cause of the last one.
  for (let values = withRelease(cluster.values, release); ; ) {
    try {
      const given = Settings.of('master');
      return {
        settings: await trySettings({ ...cluster, values }, { machine, given, read: apiServerSettings }),
        errors,
      };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      errors.push(error);
      const name = error.conflict ?? error.setting ?? '';
      if (!(name in values)) return { settings: undefined, errors };
      const items = textIn(values, name).split(',');
      const rest = items.filter((item) => item !== error.item);
      values = applyChanges(values, { [name]: rest.length < items.length ? rest.join() || null : null });
    }
  }
}
