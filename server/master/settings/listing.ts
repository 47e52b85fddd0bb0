import { isDeepStrictEqual } from 'node:util';
import { UNRECORDED_RELEASE } from '../../../apiserver/scheme/releases.ts';
import { type SettingName, Settings } from '../../../config/settings.ts';
import { readState } from '../state/cluster.ts';
import { type MasterMachine, requireRecord } from '../state/directory.ts';
import { readSealKey } from '../state/keys/authorities.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { readCopy } from '../state/settings/copy.ts';
import { openRecord, openReport } from '../state/settings/record.ts';
import { RELEASE_FLAG, RELEASE_KEY } from '../state/settings/release.ts';
import { CLUSTER_NAMES, mustAgree } from '../state/settings/topics.ts';
import type { Value } from '../state/settings/values.ts';
import { memberResponds, onStore } from '../state/store-client.ts';
import { initialSettings } from './convert.ts';
import { digestOfFile } from './files.ts';

/** A value as it is shown. A file appears as a digest, because it may hold secrets. */
interface Shown {
  readonly value: string;
  readonly source: string;
}

export interface ListedSetting extends Shown {
  readonly name: SettingName;
  /** The masters that set it themselves, or run with another value. */
  readonly masters: readonly (Shown & { readonly name: string; readonly differs: boolean })[];
}

export interface Listing {
  readonly version: number;
  readonly settings: readonly ListedSetting[];
  /** What could not be compared. */
  readonly warnings: readonly string[];
}

/** Returns the cluster's settings and each master's, or this master's copy if none responds. Errors: UsageError. */
export async function listSettings(machine: MasterMachine): Promise<Listing> {
  const { shared } = requireRecord(machine);
  const sealKey = readSealKey(machine);
  const timeoutMs = MASTER_LIMITS.respondMs;
  const state = await onStore(machine, '', (kv) => readState(kv, { timeoutMs })).catch(() => undefined);
  const { version, values } =
    openRecord(state?.record, sealKey)?.current ?? readCopy(machine)?.settings ?? initialSettings(shared);
  const masters = (state?.masters ?? []).map((master) => ({ ...master, running: openReport(master.report, sealKey) }));
  const valueIn = (name: SettingName): Value | undefined => values[name === RELEASE_FLAG ? RELEASE_KEY : name];
  const settings = [...CLUSTER_NAMES, RELEASE_FLAG as SettingName].sort().map((name) => ({
    name,
    value: formatValue(name, valueIn(name)),
    source: valueIn(name) === undefined ? 'default' : 'cluster',
    masters: masters.flatMap(({ name: master, report, running }) => {
      const differs = mustAgree(name) && !isDeepStrictEqual(running?.[name], values[name]);
      const source = report?.sources[name];
      if (running === undefined || (source === undefined && !differs)) return [];
      return [
        {
          name: master,
          value: formatValue(name, running[name]),
          source: source ?? `version ${report?.version}`,
          differs,
        },
      ];
    }),
  }));
  const responses = await Promise.all(masters.map(({ clientUrls }) => memberResponds(machine, clientUrls)));
  const warnings = [
    ...(state?.record?.changeVersion === undefined ? [] : [`version ${state.record.changeVersion} is being applied`]),
    ...masters.filter((_, i) => !responses[i]).map(({ name }) => `${name} does not respond; this is its last report`),
    ...(state === undefined ? ["no majority of the masters responds; this is this master's copy"] : []),
    ...masters
      .filter(({ running }) => !running)
      .map(({ name }) => `${name} has not reported its settings; it may be starting`),
  ];
  return { version, settings, warnings };
}

function formatValue(name: SettingName, value: Value | undefined): string {
  if (typeof value === 'object') return value.map((file) => `file ${digestOfFile(file)}`).join(', ');
  if (name === RELEASE_FLAG) return value ?? UNRECORDED_RELEASE;
  return value ?? Settings.of('master').textOf(name);
}
