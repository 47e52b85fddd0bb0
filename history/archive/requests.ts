import { noRequests, REQUEST_KINDS, type RequestCounts } from '../../backup/object-store.ts';

/** The requests of this process to all archives. Most stores are open only for one task. */
export const REQUESTS = noRequests();

/** Adds the requests of a child process. */
export function addRequests(counts: RequestCounts): void {
  for (const kind of REQUEST_KINDS) REQUESTS[kind] += counts[kind];
}
