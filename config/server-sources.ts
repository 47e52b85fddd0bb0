import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Given } from './flag.ts';
import { readSettingsFile } from './member/file.ts';
import { type Environment, type LoadedSettings, readEtcdVariables } from './member/sources.ts';
import { SETTINGS, Settings, type SettingValues } from './settings.ts';
import { type Input, inputsOf, Values } from './values.ts';

/** Reads the settings of `keelson server` from its file, variables and flags, and decides its mode. Errors: UsageError. */
export function loadServerSettings(given: Given, environment: Environment): LoadedSettings {
  const path = given.get('config-file') ?? environment['ETCD_CONFIG_FILE'];
  const file = path ? readSettingsFile(SETTINGS, path) : { inputs: [], notices: [] };
  const variables = readEtcdVariables(environment);
  const inputs = [...file.inputs, ...variables.inputs, ...inputsOf(given, { kind: 'flag' })];
  const settings = Settings.of(isMaster(inputs) ? 'master' : 'server').withInputs(inputs);
  return { settings, notices: [...file.notices, ...variables.notices] };
}

function isMaster(inputs: readonly Input[]): boolean {
  const settings = new Values<SettingValues>(SETTINGS, undefined).withInputs(inputs);
  if (settings.get('init') || (['join', 'restore', 'token', 'token-file'] as const).some((name) => settings.has(name)))
    return true;
  const dataDir = settings.get('data-dir');
  return dataDir !== '' && existsSync(join(dataDir, 'master.json'));
}
