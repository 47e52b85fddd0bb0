/** The controllers that `--controllers` knows. */

/** The controllers that the API itself needs. They are enabled by default. */
export const API_CONTROLLERS = [
  'garbage-collection',
  'namespace-deletion',
  'namespace-defaults',
  'role-aggregation',
  'storage-version-migrator',
] as const;

/** Deprecated names that `--controllers` accepts, and their replacements. */
export const FORMER_NAMES: Readonly<Record<string, string>> = { 'namespace-furniture': 'namespace-defaults' };

/** The key of the masters' record that exists while the operator has paused the controllers. */
export const PAUSE_KEY = '/keelson/masters/controllers-paused';
