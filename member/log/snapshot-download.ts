import type { Index } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { SnapshotChunk } from '../../raft/snapshot.ts';
import { SnapshotError } from '../../storage/snapshots/snapshot-error.ts';
import { pause } from '../clients/deadline.ts';
import { REPAIR_LIMITS } from '../limits.ts';
import type { PeerQuestion, PeerResult } from '../peers/calls.ts';
import { metaFromWire } from '../peers/message-codec.ts';
import { resultOf } from '../peers/peers.ts';

/**
 * Yields the chunks of another member's state at `minIndex` or later. It requests each while the caller stores the one
 * before. A chunk at offset 0 begins the download again. Errors: those of `ask`; UNKNOWN if that member is behind; SnapshotError.
 */
export async function* downloadSnapshot(
  ask: (question: PeerQuestion, timeoutMs: number) => Promise<PeerResult>,
  { clock, minIndex }: { readonly clock: Clock; readonly minIndex: Index },
): AsyncGenerator<SnapshotChunk, void> {
  const { chunkBytes: maxBytes, callTimeoutMs, behindTries, behindPauseMs, maxRestarts } = REPAIR_LIMITS;
  const read = async (index: number, offset: number): Promise<SnapshotChunk> => {
    const snapshotRead = { index, offset, maxBytes, minIndex };
    const part = resultOf(
      await ask({ case: 'snapshotRead', snapshotRead }, callTimeoutMs),
      'snapshotRead',
    ).snapshotRead;
    if (part.offset !== offset) throw new SnapshotError('OUT_OF_ORDER', 'incoming', `a part at ${part.offset}`);
    if (part.data.length === 0 && !part.done)
      throw new SnapshotError('CORRUPT', 'incoming', 'an empty part that is not the last');
    return { ...part, meta: metaFromWire(part.meta) };
  };
  const first = async (): Promise<SnapshotChunk> => {
    for (let tries = 1; ; tries++) {
      const chunk = await read(0, 0);
      if (chunk.meta.index >= minIndex) return chunk;
      if (tries === behindTries)
        throw new StoreError('UNKNOWN', `its state ends at index ${chunk.meta.index}, before ${minIndex}`);
      await pause(clock, behindPauseMs);
    }
  };
  let restarts = 0;
  // A request for a newer snapshot ends this one. Joining that one keeps two downloads from displacing each other.
  const restart = (error: unknown): Promise<SnapshotChunk> =>
    error instanceof StoreError && error.code === 'UNKNOWN' && restarts++ < maxRestarts
      ? first()
      : Promise.reject(error);
  let chunk = await first();
  while (!chunk.done) {
    const next = read(chunk.meta.index, chunk.offset + chunk.data.length);
    next.catch(() => undefined); // the caller may stop before it is awaited
    yield chunk;
    chunk = await next.catch(restart);
  }
  yield chunk;
}
