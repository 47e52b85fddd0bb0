import type { TakenBase } from '../../../backup/write/base-requests.ts';
import { messageOf } from '../../../base/error-message.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { sleep } from '../../../io/timers.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { type BaseRecord, readBackupRecord, writeBackupRecord } from './records.ts';

/** Asks the leader for a base with every write so far, and waits for it. Errors: ExitError, StoreError. */
export async function requestBase(
  kv: KvClient,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<TakenBase> {
  const asked = await writeBackupRecord(kv, 'base', { value: { isPending: true } });
  for (const untilMs = clock.nowMs() + timeoutMs; clock.nowMs() < untilMs; await sleep(clock, MASTER_LIMITS.retryMs)) {
    const { value, modRevision } = await readBackupRecord(kv, 'base');
    if (modRevision <= asked) continue;
    if (value.base !== undefined) return value.base;
    if (value.error !== undefined) throw new ExitError(EXIT.failure, `the leader cannot take a base: ${value.error}`);
  }
  throw new ExitError(EXIT.failure, 'no base was archived within --timeout; the request stays, see keelson status');
}

/** Returns a task with which the leader answers `requestBase`. The task does not wait for the upload. */
export function serveBases(
  kv: KvClient,
  backup: { readonly isLeader: boolean; takeBase(): Promise<TakenBase> },
): () => Promise<void> {
  let upload: { readonly asked: number; result?: BaseRecord } | undefined;
  return async () => {
    const { value, modRevision } = await readBackupRecord(kv, 'base');
    // The next leader finds the request pending.
    if (!value.isPending || !backup.isLeader) upload = undefined;
    else if (upload?.asked !== modRevision) {
      const started = { asked: modRevision };
      upload = started;
      backup.takeBase().then(
        (base) => Object.assign(started, { result: { base } }),
        (error: unknown) => Object.assign(started, { result: { error: messageOf(error) } }),
      );
    } else if (upload.result !== undefined)
      await writeBackupRecord(kv, 'base', { value: { ...upload.result, isRepair: value.isRepair }, modRevision });
  };
}
