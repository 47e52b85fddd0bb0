/** The controllers that `--controllers` knows. */

/** The controllers that the API itself needs. They are enabled by default. */
export const API_CONTROLLERS = [
  'garbage-collection',
  'namespace-deletion',
  'namespace-defaults',
  'role-aggregation',
  'storage-version-migrator',
] as const;

/** The key of the masters' record that exists while the operator has paused the controllers. */
export const PAUSE_KEY = '/keelson/masters/controllers-paused';
