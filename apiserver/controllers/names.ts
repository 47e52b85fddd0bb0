/** The controllers that `--controllers` knows. */

/** What the API itself needs: on unless switched off. */
export const API_CONTROLLERS = [
  'garbage-collection',
  'namespace-deletion',
  'namespace-defaults',
  'role-aggregation',
] as const;

/** Names that `--controllers` still takes, and what they are called today. */
export const FORMER_NAMES: Readonly<Record<string, string>> = { 'namespace-furniture': 'namespace-defaults' };
