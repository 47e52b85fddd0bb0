import { DiskError } from '../io/interfaces.ts';
import type { MemberEvent } from './observer.ts';

/** Classifies a fatal error. A full disk is reported separately, because an operator can fix it. */
export function failureOf(error: unknown): MemberEvent {
  const full = diskFull(error);
  if (full !== undefined) return { type: 'diskFull', reason: full.message };
  return { type: 'failed', reason: error instanceof Error ? (error.stack ?? error.message) : String(error) };
}

/** Returns the NO_SPACE DiskError in the chain of causes, if any. */
export function diskFull(error: unknown): DiskError | undefined {
  if (error instanceof DiskError) return error.code === 'NO_SPACE' ? error : undefined;
  return error instanceof Error && error.cause !== undefined ? diskFull(error.cause) : undefined;
}
