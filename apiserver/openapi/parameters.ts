/** Query parameters, as OpenAPI tells of them. */
export interface QueryParameter {
  readonly name: string;
  readonly type: 'string' | 'boolean' | 'integer';
  readonly description: string;
}

const text = (name: string, description: string): QueryParameter => ({ name, type: 'string', description });
const flag = (name: string, description: string): QueryParameter => ({ name, type: 'boolean', description });
const count = (name: string, description: string): QueryParameter => ({ name, type: 'integer', description });

const dryRun = text('dryRun', 'All: everything but storing is done.');
const fieldManager = text(
  'fieldManager',
  'Name of the manager that makes the change, at most 128 printable characters.',
);
const fieldValidation = text('fieldValidation', 'How to handle unknown and duplicate fields: Ignore, Warn or Strict.');
const labelSelector = text('labelSelector', 'Only objects with these labels.');
const fieldSelector = text('fieldSelector', 'Only objects with these fields.');
const resourceVersion = text('resourceVersion', 'Which version will do; where a watch begins.');
const resourceVersionMatch = text('resourceVersionMatch', 'How resourceVersion is meant: Exact or NotOlderThan.');
const limit = count('limit', 'Maximum number of objects in one response.');
const continueToken = text('continue', 'Token of the previous page.');
const timeoutSeconds = count('timeoutSeconds', 'Timeout for the call, in seconds.');
const sendInitialEvents = flag('sendInitialEvents', 'Begin a watch with the present state and a bookmark.');
const shardSelector = text('shardSelector', 'Needs an alpha feature, and is ignored.');
const ignoreReadError = flag(
  'ignoreStoreReadErrorWithClusterBreakingPotential',
  'Needs an alpha feature, and is ignored.',
);

export const PRETTY: QueryParameter = text('pretty', 'If true, the response is indented.');

export const PARAMETERS = {
  list: [
    flag('allowWatchBookmarks', 'Send bookmark events.'),
    continueToken,
    fieldSelector,
    labelSelector,
    limit,
    resourceVersion,
    resourceVersionMatch,
    sendInitialEvents,
    shardSelector,
    timeoutSeconds,
    flag('watch', 'Stream changes instead of listing.'),
  ],
  get: [],
  write: [dryRun, fieldManager, fieldValidation],
  patch: [
    dryRun,
    fieldManager,
    fieldValidation,
    flag('force', 'Takes ownership of conflicting fields from other managers. Valid only for apply requests.'),
  ],
  delete: [
    dryRun,
    count('gracePeriodSeconds', 'Seconds before the object is deleted; 0 deletes it immediately.'),
    ignoreReadError,
    flag('orphanDependents', 'Deprecated: use propagationPolicy.'),
    text('propagationPolicy', 'How dependents are garbage collected: Orphan, Background or Foreground.'),
  ],
  deletecollection: [
    continueToken,
    dryRun,
    fieldSelector,
    count('gracePeriodSeconds', 'Seconds until the objects go; 0 is at once.'),
    ignoreReadError,
    labelSelector,
    limit,
    flag('orphanDependents', 'Deprecated: use propagationPolicy.'),
    text('propagationPolicy', 'How dependents are garbage collected: Orphan, Background or Foreground.'),
    resourceVersion,
    resourceVersionMatch,
    sendInitialEvents,
    shardSelector,
    timeoutSeconds,
  ],
} as const satisfies Record<string, readonly QueryParameter[]>;
