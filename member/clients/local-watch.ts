import { StoreError } from '../../base/store-error.ts';
import type { CallCredentials, WatchStream } from '../../etcd-client/kv-client.ts';
import type { Identity } from '../../proto/gen/command.ts';
import type { WatchCreateRequest, WatchResponse } from '../../proto/gen/etcd.ts';
import { checkWatch } from '../../storage/auth/authorize.ts';
import type { HubStream } from '../../watch/hub-stream.ts';
import type { Access } from '../auth/access.ts';
import { MEMORY_LIMITS, TOKEN_LIMITS } from '../limits.ts';
import type { Member } from '../member.ts';

/** etcd's cancel reasons for rejected watchers, which are grpc-go error strings. Source: etcd v3rpc/watch.go. */
const REFUSALS: ReadonlyMap<StoreError['code'], string> = new Map([
  ['AUTH_INVALID_TOKEN', 'rpc error: code = Unauthenticated desc = etcdserver: invalid auth token'],
  ['AUTH_OLD_REVISION', 'rpc error: code = InvalidArgument desc = etcdserver: revision of auth store is old'],
  ['AUTH_USER_EMPTY', 'rpc error: code = InvalidArgument desc = etcdserver: user name is empty'],
  ['AUTH_PERMISSION_DENIED', 'rpc error: code = PermissionDenied desc = etcdserver: permission denied'],
]);

const NO_MEMORY = 'rpc error: code = ResourceExhausted desc = etcdserver: too many requests';

/**
 * A stream that requires a leader ends after this many election timeouts without one. Source: etcd
 * v3rpc/interceptor.go.
 */
const LEADERLESS_ELECTIONS = 3;

export interface LocalWatchOptions {
  readonly requireLeader: boolean;
  readonly access: Access;
  readonly credentials?: CallCredentials;
}

/** A watch stream on the member's hub. As in etcd, permissions are checked only when a watcher is created. */
export class LocalWatchStream implements WatchStream {
  readonly #member: Member;
  readonly #stream: HubStream;
  readonly #cancelGuard: () => void;
  readonly #access: Access;
  readonly #credentials: CallCredentials | undefined;
  /** Requests queued, in order, until the stream's user is identified. */
  #pending: (() => void | Promise<void>)[] = [];
  #isIdentifying = false;
  #wake: (() => void) | undefined;
  #isClosed = false;
  #failure: StoreError | undefined;

  constructor(member: Member, options: LocalWatchOptions) {
    this.#member = member;
    this.#access = options.access;
    this.#credentials = options.credentials;
    this.#stream = member.watches.open(() => this.#wakeUp());
    if (options.requireLeader && member.leader === 0n) this.#failure = new StoreError('NO_LEADER');
    this.#cancelGuard = options.requireLeader ? this.#guardLeader() : () => undefined;
  }

  create(request: WatchCreateRequest): void {
    this.#inOrder(() =>
      this.#member.isFounded
        ? this.#create(request)
        : this.#member.founded.then(() =>
            this.#member.isFounded ? this.#create(request) : this.#fail(new StoreError('STOPPED')),
          ),
    );
  }

  cancel(watchId: number): void {
    this.#inOrder(() => this.#member.watches.cancel(this.#stream, watchId));
  }

  requestProgress(): void {
    this.#inOrder(() => this.#member.watches.requestProgress(this.#stream));
  }

  async next(): Promise<readonly WatchResponse[] | undefined> {
    while (this.#stream.isEmpty && !this.#isOver) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#isClosed) return undefined;
    if (!this.#stream.isEmpty) return this.#member.watches.take(this.#stream);
    const { endedBy } = this.#stream;
    const failure =
      this.#failure ?? new StoreError(endedBy ?? (this.#member.fenced === undefined ? 'STOPPED' : 'CORRUPT'));
    this.close();
    throw failure;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelGuard();
    this.#member.watches.close(this.#stream);
    this.#wakeUp();
  }

  /** Runs a request immediately, or queues it behind an earlier one that is still waiting. */
  #inOrder(request: () => void | Promise<void>): void {
    if (this.#isOver) return;
    if (!this.#isIdentifying) {
      const waiting = request();
      if (waiting !== undefined) void this.#afterwards(waiting);
    } else if (this.#pending.length < TOKEN_LIMITS.maxPendingWatchRequests) this.#pending.push(request);
    else this.#fail(new StoreError('TOO_MANY_REQUESTS', 'too many requests are queued on one watch stream'));
  }

  async #afterwards(waiting: Promise<void>): Promise<void> {
    this.#isIdentifying = true;
    await waiting;
    while (!this.#isOver) {
      const next = this.#pending.shift();
      if (next === undefined) break;
      await next();
    }
    this.#isIdentifying = false;
  }

  #create(request: WatchCreateRequest): void | Promise<void> {
    const options = this.#credentials === undefined ? undefined : { credentials: this.#credentials };
    try {
      const caller = this.#access.identify(options);
      if (!(caller instanceof Promise)) {
        this.#createFor(caller, request);
        return undefined;
      }
      return caller.then(
        (identity) => this.#createFor(identity, request),
        (error: unknown) => this.#refuse(error),
      );
    } catch (error) {
      this.#refuse(error);
      return undefined;
    }
  }

  #createFor(caller: Identity | undefined, request: WatchCreateRequest): void {
    if (this.#isOver) return;
    // etcd validates the revision before it checks permissions (v3rpc/watch.go).
    const isReadable = request.startRevision >= 0;
    const refusal = isReadable ? this.#access.refusal(caller, (rights) => checkWatch(rights, request)) : undefined;
    const { watches } = this.#member;
    if (refusal !== undefined) this.#refuse(refusal);
    else if (this.#access.isOwn || watches.admit(request)) watches.create(this.#stream, request);
    else if (this.#stream.unreadAnswers < MEMORY_LIMITS.maxUnreadRejections) watches.refuse(this.#stream, NO_MEMORY);
    else this.#fail(new StoreError('TOO_MANY_REQUESTS'));
  }

  /** Rejects the watcher and keeps the stream open. Errors other than auth errors end the stream. */
  #refuse(error: unknown): void {
    if (this.#isOver) return;
    const reason = error instanceof StoreError ? REFUSALS.get(error.code) : undefined;
    if (reason !== undefined) this.#member.watches.refuse(this.#stream, reason);
    else this.#fail(error instanceof StoreError ? error : new StoreError('INTERNAL', String(error)));
  }

  #fail(failure: StoreError): void {
    this.#failure ??= failure;
    this.#pending = [];
    this.#wakeUp();
  }

  get #isOver(): boolean {
    return (
      this.#isClosed ||
      this.#failure !== undefined ||
      this.#stream.endedBy !== undefined ||
      !this.#member.isServing ||
      this.#member.watches.isStopped
    );
  }

  #wakeUp(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }

  /** Checks on every tick that the member keeps up with a leader. Returns a function that stops the checks. */
  #guardLeader(): () => void {
    const { clock } = this.#member.io;
    const { electionMs } = this.#member.times;
    let lostMs: number | undefined;
    const cancel = this.#member.watches.onTick(() => {
      if (this.#isOver) return cancel();
      lostMs = this.#member.keepsUp ? undefined : (lostMs ?? clock.nowMs());
      if (lostMs !== undefined && clock.nowMs() - lostMs >= LEADERLESS_ELECTIONS * electionMs)
        this.#fail(new StoreError('NO_LEADER'));
    });
    return cancel;
  }
}
