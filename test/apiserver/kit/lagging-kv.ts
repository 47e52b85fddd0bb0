import type { KvClient, WatchStream } from '../../../etcd-client/kv-client.ts';
import type { RangeRequest, TxnRequest } from '../../../proto/gen/etcd.ts';

/** One server's link to a shared store. */
export interface LaggingLink {
  readonly kv: KvClient;
  /** Withholds the events of each watch until its cache asks for progress. */
  lag(): void;
  /** Called before each transaction is passed on. */
  beforeTxn: (request: TxnRequest) => Promise<void> | undefined;
  beforeRange: (request: RangeRequest) => Promise<void> | undefined;
}

/** Returns a link whose caches stay as far behind as they can, without any timing. */
export function laggingLink(store: KvClient): LaggingLink {
  const holds = new Set<() => void>();
  const watch = (): WatchStream => {
    const stream = store.watch();
    let gate: Promise<void> | undefined;
    let open = (): void => undefined;
    holds.add(() => {
      open();
      gate = new Promise((resolve) => (open = resolve));
    });
    return {
      create: (request) => stream.create(request),
      cancel: (id) => stream.cancel(id),
      requestProgress() {
        open();
        stream.requestProgress();
      },
      async next() {
        const responses = await stream.next();
        await gate;
        return responses;
      },
      close() {
        open();
        stream.close();
      },
    };
  };
  const txn: KvClient['txn'] = async (request, options) => {
    await link.beforeTxn(request);
    return store.txn(request, options);
  };
  const range: KvClient['range'] = async (request, options) => {
    await link.beforeRange(request);
    return store.range(request, options);
  };
  const own: Record<string | symbol, unknown> = { watch, txn, range };
  const link: LaggingLink = {
    kv: new Proxy(store, { get: (target, name) => own[name] ?? Reflect.get(target, name)?.bind(target) }),
    lag() {
      for (const hold of holds) hold();
    },
    beforeTxn: () => undefined,
    beforeRange: () => undefined,
  };
  return link;
}
