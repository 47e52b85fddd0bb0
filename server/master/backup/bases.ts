import type { TakenBase } from '../../../backup/write/base-requests.ts';
import { messageOf } from '../../../base/error-message.ts';
import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { pending, waitFor } from '../../host/wait.ts';
import type { Reconciler } from '../reconciler/reconciler.ts';
import { BASE_REQUEST, type BaseRecord, readBackupRecord, writeBackupRecord } from './records.ts';

/** Asks the leader for a base with every write so far, and waits for it. Errors: ExitError, StoreError. */
export async function requestBase(
  kv: KvClient,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<TakenBase> {
  const asked = await writeBackupRecord(kv, BASE_REQUEST, { value: { isPending: true } });
  const unanswered = pending('no base was archived within --timeout; the request stays, see keelson status');
  return waitFor({ clock, timeoutMs }, async () => {
    const { value, modRevision } = await readBackupRecord(kv, BASE_REQUEST);
    if (modRevision <= asked) return unanswered;
    if (value.error !== undefined) throw createFailure(`the leader cannot take a base: ${value.error}`);
    return value.base ?? unanswered;
  });
}

/** Lets the leader answer `requestBase`. A run does not wait for the upload. */
export function serveBases(
  kv: KvClient,
  backup: { readonly isLeader: boolean; takeBase(): Promise<TakenBase> },
): Reconciler {
  let upload: { readonly asked: number; result?: BaseRecord } | undefined;
  const reconcile = async (): Promise<void> => {
    const { value, modRevision } = await readBackupRecord(kv, BASE_REQUEST);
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
      await writeBackupRecord(kv, BASE_REQUEST, { value: { ...upload.result, isRepair: value.isRepair }, modRevision });
  };
  return {
    name: 'backup-base',
    inputs: { records: [BASE_REQUEST], local: () => [backup.isLeader, upload] },
    reconcile,
  };
}
