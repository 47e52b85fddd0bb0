import type { Availability } from '../scheme/features.ts';

/** A query parameter as OpenAPI describes it. */
export interface QueryParameter extends Availability {
  readonly name: string;
  readonly type: 'string' | 'boolean' | 'integer';
  readonly description: string;
}

const text = (name: string, description: string): QueryParameter => ({ name, type: 'string', description });
const flag = (name: string, description: string): QueryParameter => ({ name, type: 'boolean', description });
const count = (name: string, description: string): QueryParameter => ({ name, type: 'integer', description });

const dryRun = text('dryRun', 'If set to All, the request is fully processed but nothing is persisted.');
const fieldManager = text(
  'fieldManager',
  'Name of the actor that makes the change, recorded in `managedFields`. At most 128 printable characters.',
);
const fieldValidation = text(
  'fieldValidation',
  'Handling of unknown and duplicate fields: Ignore drops them, Warn also returns warnings, and Strict ' +
    'rejects the request. Defaults to Warn.',
);
const labelSelector = text(
  'labelSelector',
  'Restricts the result to objects whose labels match this selector. By default, all objects match.',
);
const fieldSelector = text(
  'fieldSelector',
  'Restricts the result to objects whose fields match this selector. By default, all objects match.',
);
const resourceVersion = text(
  'resourceVersion',
  'Resource version to read at, or after which a watch starts. ' +
    'If unset, the most recent state is used; 0 accepts any version.',
);
const resourceVersionMatch = text(
  'resourceVersionMatch',
  'How `resourceVersion` applies to a list: Exact or NotOlderThan.',
);
const limit = count(
  'limit',
  'Maximum number of objects to return. If more exist, `metadata.continue` holds a token for the next page.',
);
const continueToken = text(
  'continue',
  'Token from `metadata.continue` of the previous page. An expired token results in 410 Gone.',
);
const timeoutSeconds = count('timeoutSeconds', 'Timeout for the call, in seconds.');
const sendInitialEvents = flag(
  'sendInitialEvents',
  'Whether a watch begins with events for the existing objects, followed by a bookmark. ' +
    'Requires `resourceVersionMatch` NotOlderThan.',
);
const shardSelector: QueryParameter = {
  ...text('shardSelector', 'Restricts the result to one shard. Ignored before Kubernetes 1.38.'),
  since: '1.36',
};
const ignoreReadError = flag(
  'ignoreStoreReadErrorWithClusterBreakingPotential',
  'Allows deleting an object that cannot be read from storage. Ignored before Kubernetes 1.37.',
);

export const PRETTY: QueryParameter = text('pretty', 'If true, the response is indented.');

/** Descriptions of the query parameters of the log, exec, attach, portforward and proxy subresources, by name. */
export const CONNECT_DESCRIPTIONS: Readonly<Record<string, string>> = {
  command: 'Command to run, with one parameter for each argument. It is not run in a shell.',
  container: 'Name of the container. Optional if the Pod has only one.',
  follow: 'Whether to keep streaming new log lines. Defaults to false.',
  insecureSkipTLSVerifyBackend: "Whether to skip verification of the kubelet's certificate. Defaults to false.",
  limitBytes: 'Maximum number of bytes of the log to return. The last line may be cut off.',
  path: 'URL path to request from the proxy target.',
  ports: 'Comma-separated list of the ports to forward. Required for WebSocket connections.',
  previous: 'Whether to return the log of the previous instance of the container. Defaults to false.',
  sinceSeconds: 'Maximum age of the log lines to return, in seconds.',
  stderr: 'Whether to stream standard error.',
  stdin: 'Whether to stream standard input. Defaults to false.',
  stdout: 'Whether to stream standard output.',
  stream: 'Output stream whose log to return: All, Stdout or Stderr. Requires an alpha feature.',
  tailLines: 'Number of lines to return from the end of the log. If unset, the whole log is returned.',
  timestamps: 'Whether to prefix each line with an RFC 3339 timestamp. Defaults to false.',
  tty: 'Whether to use a terminal. Defaults to false.',
};

export const PARAMETERS = {
  list: [
    flag('allowWatchBookmarks', 'Whether a watch may send BOOKMARK events, which report the current resource version.'),
    continueToken,
    fieldSelector,
    labelSelector,
    limit,
    resourceVersion,
    resourceVersionMatch,
    sendInitialEvents,
    shardSelector,
    timeoutSeconds,
    flag('watch', 'Whether to stream changes as watch events instead of returning a list.'),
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
    flag('orphanDependents', 'Whether to leave dependents in place. Deprecated: use `propagationPolicy`.'),
    text(
      'propagationPolicy',
      'Handling of dependents: Orphan keeps them, Background deletes them after the owner, and Foreground ' +
        'before it. The default depends on the resource.',
    ),
  ],
  deletecollection: [
    continueToken,
    dryRun,
    fieldSelector,
    count(
      'gracePeriodSeconds',
      'Number of seconds allowed for graceful termination; 0 deletes immediately. The default depends on the object.',
    ),
    ignoreReadError,
    labelSelector,
    limit,
    flag('orphanDependents', 'Whether to leave dependents in place. Deprecated: use `propagationPolicy`.'),
    text(
      'propagationPolicy',
      'Handling of dependents: Orphan keeps them, Background deletes them after the owner, and Foreground ' +
        'before it. The default depends on the resource.',
    ),
    resourceVersion,
    resourceVersionMatch,
    sendInitialEvents,
    shardSelector,
    timeoutSeconds,
  ],
} as const satisfies Record<string, readonly QueryParameter[]>;
