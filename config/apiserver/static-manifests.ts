import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigurationError } from '../../apiserver/admission/configuration/error.ts';
import type {
  ManifestFile,
  ManifestPlugin,
  PluginConfigurations,
  StaticManifests,
} from '../../apiserver/admission/configuration/settings.ts';
import { parseStaticManifests } from '../../apiserver/admission/configuration/static-manifests.ts';
import { type Features, isAvailable } from '../../apiserver/scheme/features.ts';
import { messageOf } from '../../base/error-message.ts';
import { readText } from '../files.ts';

/** Reads the plugins' `staticManifestsDir`. Returns undefined if none has one. Errors: ConfigurationError, UsageError. */
export function readStaticManifests(
  { manifestDirectories, staticOrder }: PluginConfigurations,
  features: Features,
): StaticManifests | undefined {
  if (manifestDirectories === undefined) return undefined;
  if (!isAvailable(features, { gate: 'ManifestBasedAdmissionControlConfig' }))
    throw new ConfigurationError(
      'staticManifestsDir requires the ManifestBasedAdmissionControlConfig feature gate to be enabled',
    );
  const readFiles = (wanted: ManifestPlugin): readonly ManifestFile[] =>
    manifestDirectories
      .filter(([plugin]) => plugin === wanted)
      .flatMap(([plugin, directory]) =>
        manifestPaths(directory).map((path) => ({ plugin, path, text: readText(path, 'staticManifestsDir') })),
      );
  const plugins = manifestDirectories.map(([plugin]) => plugin);
  return { objects: parseStaticManifests(plugins.flatMap(readFiles)), plugins, staticOrder, readFiles };
}

function manifestPaths(directory: string): readonly string[] {
  try {
    return readdirSync(directory)
      .filter((name) => /\.(ya?ml|json)$/i.test(name))
      .sort()
      .map((name) => join(directory, name))
      .filter((path) => !statSync(path).isDirectory());
  } catch (error) {
    throw new ConfigurationError(`staticManifestsDir: unable to read: ${messageOf(error)}`, { cause: error });
  }
}
