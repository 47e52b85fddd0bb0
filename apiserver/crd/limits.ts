/** Limits of custom resource definitions. */

/** Maximum number of versions per CRD. */
export const MAX_VERSIONS = 100;
/** Nesting of a schema; deeper ones are rejected. */
export const MAX_SCHEMA_DEPTH = 128;
/** selectableFields of a version. Source: apiextensions MaxSelectableFields. */
export const MAX_SELECTABLE_FIELDS = 8;
/** Characters of a printer column's JSONPath; a longer one counts as unparsable. */
export const MAX_JSON_PATH_LENGTH = 1024;
/** Values that a JSONPath may visit in one object; beyond that it selects nothing. */
export const MAX_JSON_PATH_VALUES = 100_000;
/** Number of CRDs, each of a different group, that are named, established or cleaned up concurrently. */
export const SETTLE_CONCURRENCY = 8;
/** Number of concurrent object deletions when a CRD is deleted. */
export const CLEANUP_CONCURRENCY = 16;
/** The timeout of a conversion webhook. Source: apiserver pkg/util/webhook/authentication.go. */
export const CONVERSION_TIMEOUT_MS = 30_000;
