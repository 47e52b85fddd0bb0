import type { Written } from '../registry/subresource.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { Reply, Sink } from './reply.ts';
import { placeOf, type ResourceCall } from './resource-call.ts';

/** Returns a text that needs no other server. It is streamed, like a kubelet's, so that a WebSocket can carry it. */
export function writtenReply(call: ResourceCall, { text, sequel }: Written): Reply {
  return {
    type: 'stream',
    status: 200,
    headers: { 'content-type': 'text/plain' },
    run: async (sink) => {
      if (text !== '') sink.write(Buffer.from(text));
      if (sequel !== undefined) await follow(call, sequel, sink);
    },
  };
}

/** Writes the sequel for each change of the object, until it ends, the client leaves or the server stops. */
async function follow(call: ResourceCall, sequel: NonNullable<Written['sequel']>, sink: Sink): Promise<void> {
  const { registry, stopping } = call.deps;
  const { namespace, name } = placeOf(call);
  const cache = registry.cache(call.definition);
  await cache.waitFor(sequel.revision, HANDLER_LIMITS.blockTimeoutMs);
  let wake = (): void => undefined;
  const onChange = (): void => wake();
  const unsubscribe = cache.subscribe((events) => {
    if (events.some(({ object }) => object.name === name && object.namespace === namespace)) wake();
  }, onChange);
  const signals = [sink.closed, stopping];
  for (const signal of signals) signal.addEventListener('abort', onChange);
  try {
    while (!signals.some(({ aborted }) => aborted)) {
      const changed = new Promise<void>((resolve) => {
        wake = resolve;
      });
      const { text, isLast } = sequel.next(cache.get(namespace, name)?.object());
      if (text !== '' && !sink.write(Buffer.from(text))) await sink.drained();
      if (isLast) return;
      await changed;
    }
  } finally {
    unsubscribe();
    for (const signal of signals) signal.removeEventListener('abort', onChange);
  }
}
