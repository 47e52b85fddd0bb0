import type { Event, ResponseHeader, WatchResponse } from '../proto/gen/etcd.ts';

/** The watch id of responses that belong to no watcher: rejected creations and stream-wide progress. */
export const NO_WATCH_ID = -1;

export type ResponseFields = Partial<WatchResponse> & { readonly watchId: number };

/** Returns a response with the given fields and defaults for the rest. */
export function response(header: ResponseHeader, fields: ResponseFields): WatchResponse {
  return {
    header,
    created: false,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment: false,
    events: [],
    ...fields,
  };
}

/** Returns a response with events. It avoids a spread because it runs for every watcher of every change. */
export function eventsResponse(
  header: ResponseHeader,
  watchId: number,
  { events, fragment }: { readonly events: readonly Event[]; readonly fragment: boolean },
): WatchResponse {
  return {
    header,
    watchId,
    created: false,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment,
    events,
  };
}
