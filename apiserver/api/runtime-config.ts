import type { ResourceDefinition } from '../registry/definition.ts';
import { BASELINE_FEATURES, type Features } from '../scheme/features.ts';
import { betaVersions } from './beta-versions.ts';
import { OLD_VERSIONS } from './old-versions.ts';

/**
 * `--runtime-config`: which versions are served, `batch/v1beta1=true,api/alpha=false`. Source: apiserver
 * pkg/server/resourceconfig.
 */
export type RuntimeConfig = ReadonlyMap<string, boolean>;

/** Keys that match several versions, in order of application. */
const MATCHERS: readonly (readonly [key: string, form: RegExp])[] = [
  ['api/all', /./],
  ['api/ga', /^v\d+$/],
  ['api/beta', /^v\d+beta\d+$/],
  ['api/alpha', /^v\d+alpha\d+$/],
];

/** The server needs these groups itself. When the flag turns them off, they only disappear from the API. */
const NEEDED = [
  '',
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
  'authentication.k8s.io',
  'authorization.k8s.io',
  'coordination.k8s.io',
  'rbac.authorization.k8s.io',
];

/** Reads the flag. Returns a text with the reason when it is invalid. */
export function parseRuntimeConfig(flag: string): RuntimeConfig | string {
  const config = new Map<string, boolean>();
  for (const part of flag.split(',').filter((one) => one.trim() !== '')) {
    const [key = '', value = ''] = part.trim().split('=');
    // A version without a value is enabled.
    if (!['', 'true', 'false'].includes(value)) return `invalid value ${key}=${value}`;
    const full = key.replace(/^(?:api\/)?v1(?=$|\/)/, '/v1');
    if (!/^(?:[a-z0-9.-]+|(?=\/))(?:\/[a-z0-9]+){0,2}$/.test(full)) return `invalid key ${JSON.stringify(key)}`;
    config.set(full, value !== 'false');
  }
  if (config.size === 1 && config.get('api/all') === false) return 'invalid runtime-config with only api/all=false';
  return config;
}

/**
 * The built-in kinds that are served. Beta versions are only served when the flag names them,
 * because charts choose them if discovery lists them.
 */
export function servedVersions(
  current: readonly ResourceDefinition[],
  config: RuntimeConfig,
  features: Features = BASELINE_FEATURES,
): readonly ResourceDefinition[] {
  return [
    ...current.filter((definition) => NEEDED.includes(definition.group) || isServed(definition, config)),
    ...[...OLD_VERSIONS, ...betaVersions(current, features)].filter(
      (definition) => switchOf(definition, config) === true,
    ),
  ];
}

/** Reports whether clients may use a kind that the server has. */
export const isExposed = (definition: ResourceDefinition, config: RuntimeConfig): boolean =>
  !definition.builtIn || isServed(definition, config);

/** Returns the keys that enable something which is not served. `current` has the kinds of the served release. */
export function unservedKeys(
  current: readonly ResourceDefinition[],
  config: RuntimeConfig,
  features: Features,
): readonly string[] {
  const known = [...current, ...OLD_VERSIONS, ...betaVersions(current, features)].map(
    ({ group, version, plural }) => `${group}/${version}/${plural}/`,
  );
  return [...config.keys()].filter(
    (key) => config.get(key) && key !== 'api/ga' && !known.some((path) => path.startsWith(`${key}/`)),
  );
}

function isServed(definition: ResourceDefinition, config: RuntimeConfig): boolean {
  let served = true;
  for (const [key, form] of MATCHERS) if (form.test(definition.version)) served = config.get(key) ?? served;
  // A key that names only a group can only disable versions.
  return switchOf(definition, config) ?? (served && config.get(definition.group) !== false);
}

const switchOf = ({ group, version, plural }: ResourceDefinition, config: RuntimeConfig): boolean | undefined =>
  config.get(`${group}/${version}/${plural}`) ?? config.get(`${group}/${version}`);
