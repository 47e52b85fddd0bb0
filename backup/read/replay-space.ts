import type { Backend } from '../../storage/backend/backend.ts';
import { MemoryBackends } from '../../storage/backend/memory.ts';

/** The part of a backend that a replay uses. */
export type ReplayBackend = Pick<Backend, 'write' | 'getMany' | 'view' | 'close'>;

/** Where a replay keeps a store that is only read and then discarded. */
export interface ReplaySpace {
  /** Returns an empty backend for at least `leastBytes`. Closing it deletes it. Errors: DiskError. */
  open(leastBytes: number): Promise<ReplayBackend>;
  /** See ReplayOptions. */
  readonly memoryLimitBytes?: number;
}

export function memoryBackend(): Promise<Backend> {
  return new MemoryBackends({ isVolatile: true }).open('archive');
}

/** The space of the simulator. Commands and servers use `history/archive/replay-space.ts`. */
export const IN_MEMORY: ReplaySpace = { open: memoryBackend };
