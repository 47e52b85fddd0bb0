import { StoreError } from '../../base/store-error.ts';
import type { CallOptions } from '../../etcd-client/kv-client.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { SnapshotResponse } from '../../proto/gen/etcd.ts';
import type { FrozenView } from '../../storage/backend/backend.ts';
import { freeze, streamOf } from '../../storage/backend/frozen.ts';
import { BACKEND_HASH_READER } from '../../storage/etcd-file/backend-hash.ts';
import { EXPORTED_VERSION } from '../../storage/etcd-file/export.ts';
import { ETCD_FILE_LIMITS } from '../../storage/etcd-file/limits.ts';
import { ETCD_SNAPSHOT_READER } from '../../storage/etcd-file/snapshot-stream.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { Member } from '../member.ts';

/** Produces etcd snapshot files of a member's store, with limited concurrency. */
export class EtcdSnapshots {
  readonly #member: Member;
  #inProgress = 0;

  constructor(member: Member) {
    this.#member = member;
  }

  /**
   * Streams a snapshot of the state that this member had applied at the first pull, unaffected by later writes.
   * Errors: TOO_MANY_REQUESTS, REQUEST_CANCELED, DEADLINE_EXCEEDED; STOPPED, also if another member's snapshot replaces
   * the store; DiskError.
   */
  async *stream(options?: CallOptions): AsyncGenerator<SnapshotResponse, void> {
    const { blobBytes } = ETCD_FILE_LIMITS;
    const { view, assertWanted, end } = await this.#begin(options);
    try {
      for await (const { bytes, remainingBytes: after } of streamOf(view, ETCD_SNAPSHOT_READER, undefined)) {
        this.#member.budget.passed(bytes.length);
        for (let at = 0; at < bytes.length; at += blobBytes) {
          assertWanted();
          const blob = bytes.subarray(at, at + blobBytes);
          const remainingBytes = after + bytes.length - at - blob.length;
          yield { header: undefined, remainingBytes, blob, version: EXPORTED_VERSION };
        }
      }
    } catch (error) {
      assertWanted();
      throw stoppedIfClosed(error);
    } finally {
      await end();
    }
  }

  /** Returns the hash of a snapshot's contents. Errors: as for `stream`. */
  async hash(options?: CallOptions): Promise<number> {
    const { view, assertWanted, end } = await this.#begin(options);
    try {
      return await view.start(BACKEND_HASH_READER, undefined)(undefined);
    } catch (error) {
      assertWanted();
      throw stoppedIfClosed(error);
    } finally {
      await end();
    }
  }

  /** Freezes everything that is applied. A cancellation or the deadline closes the view, which stops its reader. */
  async #begin({ signal, timeoutMs }: CallOptions = {}): Promise<Reading> {
    const { replica, machine, io } = this.#member;
    this.#member.assertServing();
    if (this.#inProgress >= MEMBER_LIMITS.maxEtcdSnapshots) throw new StoreError('TOO_MANY_REQUESTS');
    this.#inProgress++;
    let view: FrozenView | undefined;
    let isLate = timeoutMs !== undefined && timeoutMs <= 0;
    const interrupt = (): void => void view?.close().catch(() => undefined);
    const expire = (): void => {
      isLate = true;
      interrupt();
    };
    const cancelTimer =
      timeoutMs === undefined || !Number.isFinite(timeoutMs) ? undefined : io.clock.after(timeoutMs, expire);
    signal?.addEventListener('abort', interrupt, { once: true });
    const assertWanted = (): void => {
      if (signal?.aborted) throw new StoreError('REQUEST_CANCELED');
      if (isLate) throw new StoreError('DEADLINE_EXCEEDED');
    };
    const end = async (): Promise<void> => {
      cancelTimer?.();
      signal?.removeEventListener('abort', interrupt);
      this.#inProgress--;
      await view?.close();
    };
    try {
      await replica.writer.reached(machine.applied);
      view = await freeze(replica.writer.backend, { isAwaited: true });
      assertWanted();
      return { view, assertWanted, end };
    } catch (error) {
      await end();
      throw stoppedIfClosed(error);
    }
  }
}

interface Reading {
  readonly view: FrozenView;
  /** Throws if the call is cancelled or past its deadline. */
  readonly assertWanted: () => void;
  /** Releases the view. It must be called once. */
  readonly end: () => Promise<void>;
}

function stoppedIfClosed(error: unknown): unknown {
  return error instanceof DiskError && error.code === 'CLOSED' ? new StoreError('STOPPED') : error;
}
