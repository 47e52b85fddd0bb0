import { getPriority } from 'node:os';
import { isMainThread } from 'node:worker_threads';
import type { ViewReader } from '../../../storage/backend/backend.ts';
import { streamReader } from '../../../storage/backend/frozen.ts';
import { piecesOf } from '../../../storage/backend/pieces.ts';

/** Yields the number of revisions in each piece. */
export const COUNTER = streamReader(
  { module: import.meta.url, name: 'COUNTER' },
  async function* (view, limit: number) {
    for await (const rows of piecesOf(view, 'revision', { limit })) yield rows.length;
  },
);

/** Describes its thread, ends it, or reads until its view is closed. */
export const PROBE: ViewReader<undefined, 'describe' | 'exit' | 'spin', { isMainThread: boolean; niceness: number }> = {
  module: import.meta.url,
  name: 'PROBE',
  start: (view) => async (request) => {
    if (request === 'exit') process.exit();
    while (request === 'spin') await view.scan('revision', { limit: 1, maxBytes: 1 });
    return { isMainThread, niceness: getPriority() };
  },
};
