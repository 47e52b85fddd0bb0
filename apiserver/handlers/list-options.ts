import { badRequest, type FieldError, fieldForbidden, fieldNotSupported, invalid } from '../errors.ts';
import { decodeContinue } from '../store/continue.ts';
import { flag, integer, revision, text, watchRevision } from './query.ts';

/** meta/v1 ListOptions of a list or a watch. */
export interface ListOptions {
  readonly watch: boolean;
  readonly labelSelector: string;
  readonly fieldSelector: string;
  readonly resourceVersion: string;
  readonly resourceVersionMatch: string;
  /** The page size, or 0 for no limit. */
  readonly limit: number;
  readonly continue: string;
  readonly timeoutSeconds: number | undefined;
  readonly allowWatchBookmarks: boolean;
  readonly sendInitialEvents: boolean | undefined;
}

/** Errors: ApiError 400 for malformed values, 422 for values that do not go together. */
export function parseListOptions(
  query: URLSearchParams,
  known: { readonly watch?: true; readonly withoutWatchList?: boolean } = {},
): ListOptions {
  const options: ListOptions = {
    watch: known.watch ?? flag(query, 'watch') ?? false,
    labelSelector: text(query, 'labelSelector'),
    fieldSelector: text(query, 'fieldSelector'),
    resourceVersion: text(query, 'resourceVersion'),
    resourceVersionMatch: text(query, 'resourceVersionMatch'),
    limit: Math.max(0, integer(query, 'limit') ?? 0),
    continue: text(query, 'continue'),
    timeoutSeconds: integer(query, 'timeoutSeconds'),
    allowWatchBookmarks: flag(query, 'allowWatchBookmarks') ?? false,
    sendInitialEvents: flag(query, 'sendInitialEvents'),
  };
  return known.withoutWatchList === true ? options : withDefaults(options);
}

/**
 * A watch without a specific resourceVersion sends the initial state and marks its end. Source: apimachinery
 * internalversion SetListOptionsDefaults.
 */
function withDefaults(options: ListOptions): ListOptions {
  const { resourceVersion, resourceVersionMatch, sendInitialEvents } = options;
  const isFromAnywhere = resourceVersion === '' || resourceVersion === '0';
  if (!options.watch || !isFromAnywhere || sendInitialEvents !== undefined || resourceVersionMatch !== '')
    return options;
  return { ...options, sendInitialEvents: true, resourceVersionMatch: 'NotOlderThan' };
}

/** Errors: ApiError 422. Source: apimachinery internalversion/validation ValidateListOptions. */
export function validateListOptions(options: ListOptions, { withoutWatchList = false } = {}): void {
  const errors = options.watch ? watchErrors(options, { withoutWatchList }) : listErrors(options);
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', errors);
}

const MATCH = 'resourceVersionMatch';

function listErrors({
  resourceVersionMatch: match,
  resourceVersion,
  continue: token,
  sendInitialEvents,
}: ListOptions): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (match !== '') {
    if (resourceVersion === '') {
      errors.push(fieldForbidden(MATCH, 'resourceVersionMatch is forbidden unless resourceVersion is provided'));
    }
    if (token !== '') errors.push(fieldForbidden(MATCH, 'resourceVersionMatch is forbidden when continue is provided'));
    if (match !== 'Exact' && match !== 'NotOlderThan') {
      errors.push(fieldNotSupported(MATCH, match, ['Exact', 'NotOlderThan', '']));
    }
    if (match === 'Exact' && resourceVersion === '0') {
      errors.push(fieldForbidden(MATCH, 'resourceVersionMatch "exact" is forbidden for resourceVersion "0"'));
    }
  }
  if (sendInitialEvents !== undefined) {
    errors.push(fieldForbidden('sendInitialEvents', 'sendInitialEvents is forbidden for list'));
  }
  return errors;
}

function watchErrors(
  { resourceVersionMatch: match, continue: token, sendInitialEvents }: ListOptions,
  { withoutWatchList }: { readonly withoutWatchList: boolean },
): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (sendInitialEvents !== undefined && match !== 'NotOlderThan') {
    errors.push(fieldForbidden(MATCH, 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan'));
  }
  if (sendInitialEvents !== undefined && withoutWatchList) {
    const why = 'sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled';
    errors.push(fieldForbidden('sendInitialEvents', why));
  }
  if (match !== '') {
    if (sendInitialEvents === undefined) {
      errors.push(
        fieldForbidden(MATCH, 'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided'),
      );
    }
    if (match !== 'NotOlderThan') errors.push(fieldNotSupported(MATCH, match, ['NotOlderThan']));
    if (token !== '') errors.push(fieldForbidden(MATCH, 'resourceVersionMatch is forbidden when continue is provided'));
  }
  return errors;
}

/** The source that a list is served from. */
export type ListSource =
  /** The cache, after it has caught up with everything committed now. */
  | { readonly from: 'cache'; readonly atLeast: 'now'; readonly limit: number }
  /** The cache, once it holds this revision (0: as it is). */
  | { readonly from: 'cache'; readonly atLeast: number; readonly limit: number }
  /** The store, exactly as of this revision. */
  | { readonly from: 'store'; readonly exactly: number }
  | { readonly from: 'continue'; readonly start: string; readonly revision: number };

/** The resourceVersion table of lists. Errors: ApiError 400. Source: KEP-2340; apiserver cacher and etcd3 store. */
export function listSource({ resourceVersion, resourceVersionMatch, limit, continue: token }: ListOptions): ListSource {
  if (token !== '') {
    const place = decodeContinue(token);
    if (resourceVersion !== '' && resourceVersion !== '0')
      throw badRequest('specifying resource version is not allowed when using continue');
    return { from: 'continue', ...place };
  }
  const wanted = revision(resourceVersion);
  if (wanted === undefined) return { from: 'cache', atLeast: 'now', limit };
  // kube-apiserver's cache ignores the limit here, and clients rely on getting all objects.
  if (wanted === 0) return { from: 'cache', atLeast: 0, limit: 0 };
  const exact = resourceVersionMatch === 'Exact' || (resourceVersionMatch === '' && limit > 0);
  return exact ? { from: 'store', exactly: wanted } : { from: 'cache', atLeast: wanted, limit };
}

/** How a watch begins. */
export interface WatchStart {
  /** Whether to send the current state as ADDED events. */
  readonly initialState: boolean;
  /** Whether a bookmark marks the end of the initial state, for clients that accept bookmarks. */
  readonly endBookmark: boolean;
  /** The state that the cache must have reached first: everything committed at this moment, a revision, or none. */
  readonly atLeast: 'now' | number;
  /** Events are sent after this revision. If undefined, they follow the cache's state when the watch starts. */
  readonly after: number | undefined;
}

/** The resourceVersion table of watches. Errors: ApiError 400. Source: KEP-956, KEP-3157. */
export function watchStart({ resourceVersion, sendInitialEvents, allowWatchBookmarks }: ListOptions): WatchStart {
  const wanted = watchRevision(resourceVersion);
  const atLeast = wanted ?? 'now';
  if (sendInitialEvents === true)
    return { initialState: true, endBookmark: allowWatchBookmarks, atLeast, after: undefined };
  if (wanted !== undefined && wanted > 0) return { initialState: false, endBookmark: false, atLeast: 0, after: wanted };
  return { initialState: sendInitialEvents === undefined, endBookmark: false, atLeast, after: undefined };
}
