import { eventsOf, OutOfStep } from '../backup/mirror.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { CancelSignal } from '../base/cancel.ts';
import type { GrpcClient } from '../etcd-client/grpc-client.ts';
import type { CallOptions, WatchStream } from '../etcd-client/kv-client.ts';
import type { Member } from '../member/member.ts';
import type { CopiedChange, CopiedLease, CopiedRow, TakeoverStep } from '../proto/gen/command.ts';
import { AuthService, decodeKeyValue, EMPTY_WATCH_CREATE_REQUEST, EventType } from '../proto/gen/etcd.ts';
import { importAuthRows } from '../storage/etcd-file/import.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { withSnapshot } from './snapshot.ts';
import { commitStep } from './steps.ts';

/** Copies revisions, leases and users from one member of etcd into the log, during one epoch. Errors: StoreError. */
export class Copier {
  readonly #member: Member;
  readonly #kv: GrpcClient;
  readonly #epoch: number;
  readonly #call: CallOptions & { readonly signal: CancelSignal };
  /** The leases whose TTL was fetched after their last use. A client may grant an id again with another TTL. */
  #fetched = new Set<bigint>();

  constructor(
    member: Member,
    kv: GrpcClient,
    { epoch, signal }: { readonly epoch: number; readonly signal: CancelSignal },
  ) {
    this.#member = member;
    this.#kv = kv;
    this.#epoch = epoch;
    this.#call = { timeoutMs: TAKEOVER_LIMITS.callMs, signal };
  }

  /** Commits each of etcd's revisions as one entry, until the stream ends. Errors: also OutOfStep. */
  async copyRevisions(stream: WatchStream): Promise<never> {
    // A watch that starts at the compact revision may lack its deletions, so this one starts a revision early.
    const startRevision = this.#member.machine.revision;
    stream.create({ ...EMPTY_WATCH_CREATE_REQUEST, key: '\0', rangeEnd: '\0', startRevision });
    for (let last: number = startRevision; ; ) {
      const revisions: { revision: number; changes: CopiedChange[] }[] = [];
      for (const { kv, type } of eventsOf(await stream.next())) {
        const { key, value, lease, modRevision } = decodeKeyValue(kv ?? EMPTY_BYTES);
        if (modRevision <= startRevision) continue;
        if (modRevision !== revisions.at(-1)?.revision) revisions.push({ revision: ++last, changes: [] });
        if (modRevision !== last) throw new OutOfStep(`etcd's watch skipped revision ${last}`);
        revisions.at(-1)?.changes.push({ key, value, lease, isDelete: type === EventType.DELETE });
        this.#fetched.delete(lease);
      }
      for (const window of windowsOf(revisions))
        await Promise.all(window.map((revision) => this.commit({ case: 'revision', revision })));
    }
  }

  /** Copies the leases that have begun or ended. The result is exact if etcd is fenced and all revisions are copied. */
  async copyLeases(): Promise<void> {
    const listed = new Set((await this.#kv.leaseLeases(this.#call)).leases.map(({ ID }) => ID));
    const ended = this.#member.machine.leaseIds().filter((ID) => !listed.has(ID));
    const begun = [...listed].filter((ID) => !this.#fetched.has(ID));
    this.#fetched = listed;
    for (const ids of windowsOf(ended))
      await this.commit({ case: 'leases', leases: { leases: ids.map((ID) => ({ ID, TTL: 0 })) } });
    for (const ids of windowsOf(begun))
      await this.commit({
        case: 'leases',
        leases: { leases: await Promise.all(ids.map((ID) => this.#fetchLease(ID))) },
      });
  }

  /** Reports whether the copy has etcd's current users and roles. */
  hasSameAuth(): Promise<boolean> {
    return hasSameAuth(this.#member, this.#kv, this.#call);
  }

  /** Copies users and roles if they have changed. Only a snapshot has the hashes of the passwords. */
  async copyAuth(): Promise<void> {
    if (await this.hasSameAuth()) return;
    const { io, config } = this.#member;
    const rows: CopiedRow[] = [];
    await withSnapshot(
      { kv: this.#kv, disk: io.disk, dataDir: config.dataDir, signal: this.#call.signal },
      async (file) => {
        for await (const batch of importAuthRows(file)) for (const row of batch) if (row.op === 'put') rows.push(row);
      },
    );
    await this.commit({ case: 'auth', auth: { rows } });
  }

  /** Commits a step of this epoch. */
  commit(step: TakeoverStep['step']): Promise<void> {
    return commitStep(this.#member, { epoch: this.#epoch, step }, this.#call.signal);
  }

  async #fetchLease(ID: bigint): Promise<CopiedLease> {
    const { grantedTTL } = await this.#kv.leaseTimeToLive({ ID, keys: false }, this.#call);
    if (grantedTTL === 0) this.#fetched.delete(ID);
    return { ID, TTL: grantedTTL };
  }
}

/** Reports whether a member has the current users and roles of the etcd that it copies. Errors: StoreError. */
export async function hasSameAuth(copy: Member, kv: GrpcClient, call: CallOptions): Promise<boolean> {
  const { enabled, authRevision } = await kv.call(AuthService.AuthStatus, {}, call);
  const { auth } = copy.machine;
  return auth.enabled === enabled && auth.revision === authRevision;
}

function* windowsOf<T>(items: readonly T[]): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += TAKEOVER_LIMITS.window) yield items.slice(at, at + TAKEOVER_LIMITS.window);
}
