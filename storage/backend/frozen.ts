import type { Backend, BackendView, FrozenView, ViewOptions, ViewReader } from './backend.ts';
import { BACKEND_LIMITS } from './limits.ts';

export interface FreezeOptions extends ViewOptions {
  /** Whether a client waits for the read, so that only a much larger database is worth the start of a thread. */
  readonly isAwaited?: boolean;
}

/**
 * Returns a view for reading the whole store, with every write that has resolved. Its readers run on another thread if
 * the backend offers one, and otherwise on this thread, in a view with `options`. Errors: DiskError.
 */
export async function freeze(backend: Backend, options: FreezeOptions = {}): Promise<FrozenView> {
  const isQuicker = options.isAwaited && (await backend.size()).totalBytes < BACKEND_LIMITS.leastAwaitedThreadedBytes;
  return (isQuicker ? undefined : await backend.freezeOnThread?.()) ?? onThisThread(backend.view(options));
}

/** Runs readers on the calling thread. */
export function onThisThread(view: BackendView): FrozenView {
  return {
    scan: (space, range) => view.scan(space, range),
    close: () => view.close(),
    start: (reader, setup) => {
      const respond = reader.start(view, setup);
      let turn: Promise<unknown> = Promise.resolve();
      return (request) => {
        const response = turn.then(() => respond(request));
        turn = response.catch(() => undefined);
        return response;
      };
    },
  };
}

/** A reader that responds to each request with its next item, and with undefined after the last. */
export type StreamReader<Setup, Item> = ViewReader<Setup, undefined, Item | undefined>;

/** Defines a reader by a generator. The module at the URL `module` must export the result as `name`. */
export function streamReader<Setup, Item>(
  { module, name }: Pick<ViewReader<Setup, undefined, Item>, 'module' | 'name'>,
  itemsOf: (view: BackendView, setup: Setup) => AsyncGenerator<Item, void>,
): StreamReader<Setup, Item> {
  return {
    module,
    name,
    start: (view, setup) => {
      const items = itemsOf(view, setup);
      return async () => (await items.next()).value ?? undefined;
    },
  };
}

/** Yields a reader's items. It is at most BACKEND_LIMITS.itemsAhead ahead of the consumer. Errors: the reader's. */
export async function* streamOf<Setup, Item>(
  view: FrozenView,
  reader: StreamReader<Setup, Item>,
  setup: Setup,
): AsyncGenerator<Item, void> {
  const next = view.start(reader, setup);
  const ahead: Promise<Item | undefined>[] = [];
  for (;;) {
    while (ahead.length < BACKEND_LIMITS.itemsAhead) {
      const requested = next(undefined);
      requested.catch(() => undefined); // the consumer may stop before this item
      ahead.push(requested);
    }
    const item = await ahead.shift();
    if (item === undefined) return;
    yield item;
  }
}
