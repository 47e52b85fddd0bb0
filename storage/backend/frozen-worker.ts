/** The thread that reads checkpoints. `frozen-thread.ts` is its other side. */

import { getPriority, setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-message.ts';
import { DiskError, type DiskErrorCode } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { Backend, BackendView, FrozenView, ViewReader } from './backend.ts';
import { checkedStore } from './checked.ts';
import { onThisThread } from './frozen.ts';
import type { ThreadCall, ThreadMessage, ThreadResult } from './frozen-thread.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { PackedView, rowsOfPack } from './packed-view.ts';
import { PACKED_SPACE } from './packs.ts';
import { rocksStore } from './rocks.ts';
import type { RocksOptions } from './rocks-database.ts';

interface Checkpoint {
  readonly backend: Backend;
  readonly view: FrozenView;
  readonly readers: Map<number, Promise<(request: unknown) => Promise<unknown>>>;
}

// Damage reaches the other thread as the error of a call.
const store = checkedStore(
  rocksStore(nodeDisk, { ...(workerData as RocksOptions), isCheckpoint: true }),
  () => undefined,
  PACKED_SPACE,
);
const checkpoints = new Map<string, Checkpoint>();

lowerPriority();
parentPort?.on('message', ({ id, path, call }: ThreadMessage) => {
  perform(path, call)
    .then((value) => parentPort?.postMessage({ id, value } satisfies ThreadResult, ownBuffersOf(value)))
    .catch((error: unknown) => parentPort?.postMessage({ id, failure: failureOf(error) } satisfies ThreadResult));
});

async function perform(path: string, call: ThreadCall): Promise<unknown> {
  if (call.type === 'open') {
    const backend = await store.open(path);
    // Nothing writes a checkpoint, so its view needs no snapshot.
    const view: BackendView = new PackedView(backend.view({ isLive: true }), (pack) => rowsOfPack(pack, path));
    checkpoints.set(path, { backend, view: onThisThread(view), readers: new Map() });
    return undefined;
  }
  const checkpoint = checkpoints.get(path);
  assert(checkpoint !== undefined, 'only an open checkpoint is called');
  switch (call.type) {
    case 'scan':
      return checkpoint.view.scan(call.space, call.range);
    case 'read': {
      const { reader, start, request } = call;
      if (start !== undefined) checkpoint.readers.set(reader, startReader(checkpoint.view, start));
      return (await checkpoint.readers.get(reader))?.(request);
    }
    case 'close':
      checkpoints.delete(path);
      return checkpoint.backend.close();
  }
}

async function startReader(
  view: FrozenView,
  { module, name, setup }: { readonly module: string; readonly name: string; readonly setup: unknown },
): Promise<(request: unknown) => Promise<unknown>> {
  const exported = (await import(module)) as Readonly<Record<string, ViewReader<unknown, unknown, unknown>>>;
  const reader = exported[name];
  assert(reader !== undefined, 'a reader is exported under its name');
  return view.start(reader, setup);
}

/** Returns the buffers that a response's fields fill completely. They are moved, and all others are copied. */
function ownBuffersOf(response: unknown): ArrayBuffer[] {
  return Object.values(response ?? {})
    .flat()
    .flatMap((field) =>
      field instanceof Uint8Array && field.length > 0 && field.length === field.buffer.byteLength
        ? [field.buffer as ArrayBuffer]
        : [],
    );
}

function failureOf(error: unknown): { readonly code: DiskErrorCode; readonly detail: string } {
  return error instanceof DiskError
    ? { code: error.code, detail: error.detail }
    : { code: 'IO', detail: `the reading thread failed: ${messageOf(error)}` };
}

/** On other systems than Linux, the call would affect the whole process. */
function lowerPriority(): void {
  try {
    if (process.platform === 'linux') setPriority(Math.min(19, getPriority() + BACKEND_LIMITS.threadNiceness));
  } catch {
    // A sandbox may forbid the call.
  }
}
