import type { Index, Revision } from '../../base/brand.ts';
import { Cancellation } from '../../base/cancel.ts';
import { StoreError } from '../../base/store-error.ts';
import { currentHeader } from '../../etcd-client/current-header.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import { COMMAND_RULES, type ForwardedBody } from '../../proto/command-rules.ts';
import { TakeoverPhase } from '../../proto/gen/command.ts';
import { followsEtcd } from '../../storage/machine/commands/takeover.ts';
import type { Applied } from '../../storage/machine/machine.ts';
import { UPSTREAM_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { type Deadline, pause, withDeadline } from './deadline.ts';

/** The result of a write, in either store. */
export type Written = Pick<Applied, 'outcome' | 'revision'>;

/**
 * The etcd that decides a member's writes until a takeover switches (takeover/README.md). Every call first passes a read
 * barrier, because a fenced etcd still answers reads and renewals: only the log shows whether they count.
 */
export class Upstream {
  /** A client with the root role. It is set before the member serves. */
  etcd: KvClient | undefined;
  readonly #member: LocalMember;
  readonly #checks = new Set<() => void>();
  #isChecking = false;

  constructor(member: LocalMember) {
    this.#member = member;
  }

  /** Whether etcd may be in charge. A member that has just joined does not know yet. */
  get mayDecide(): boolean {
    const { machine } = this.#member;
    return followsEtcd(machine.takeover) || machine.applied === 0;
  }

  /** Resolves when this member has every write that either store had acknowledged at the call. Errors: StoreError. */
  async barrier(deadline: Deadline): Promise<void> {
    const copied = this.#member.machine.revision;
    const header = await this.read(deadline, currentHeader);
    if (header === undefined) return;
    if (header.clusterId !== this.#member.machine.takeover.etcdClusterId || header.revision < copied)
      throw new StoreError('UNKNOWN', 'the etcd at --takeover-endpoints is not the one that was copied');
    await this.until(() => this.#member.machine.revision >= header.revision, deadline);
  }

  /** Makes a repeatable call to etcd. Returns undefined if the member must answer itself. Errors: StoreError. */
  async read<T>(
    deadline: Deadline,
    call: (etcd: KvClient, options: CallOptions) => Promise<T>,
  ): Promise<T | undefined> {
    await this.#member.readBarrier(deadline);
    if (!this.mayDecide) return undefined;
    const answer = call(this.#connected(), this.#optionsOf(deadline));
    const done = new Cancellation();
    // etcd may be stopped right after the switch, and does not answer the renewal of a lease that it cannot revoke.
    const switched = this.until(() => !this.mayDecide, { ...deadline, signal: done }).then(() => undefined);
    return Promise.race([answer, switched]).finally(() => done.abort());
  }

  /**
   * Sends a write to etcd, and holds it while etcd is fenced. Returns undefined if the member must propose it itself.
   * Errors: StoreError.
   */
  async write(
    body: ForwardedBody,
    deadline: Deadline,
    authorize: () => Promise<unknown>,
  ): Promise<Written | undefined> {
    for (;;) {
      await this.barrier(deadline);
      await authorize();
      if (!this.mayDecide) return undefined;
      const written = await send(this.#connected(), body, this.#optionsOf(deadline)).catch(unlessFenced);
      if (written !== undefined) {
        // Waiting keeps writers from outrunning the copy. The write has succeeded either way.
        await this.until(() => this.#member.machine.revision >= written.revision, deadline).catch(() => undefined);
        return COMMAND_RULES[body.case].inTakeover === 'both' ? undefined : written;
      }
      const { clock } = this.#member.io;
      await withDeadline(clock, deadline, pause(clock, UPSTREAM_LIMITS.heldRetryMs));
    }
  }

  /** Resolves when a condition on the applied state holds. Errors: those of the deadline. */
  async until(condition: () => boolean, deadline: Deadline): Promise<void> {
    if (condition()) return;
    let check = (): void => undefined;
    const holds = new Promise<void>((resolve) => {
      check = () => (condition() ? resolve() : undefined);
    });
    this.#checks.add(check);
    if (!this.#isChecking) this.#runChecks().catch(() => undefined); // The member has stopped.
    await withDeadline(this.#member.io.clock, deadline, holds).finally(() => this.#checks.delete(check));
  }

  async #runChecks(): Promise<void> {
    const { applied } = this.#member.replica;
    this.#isChecking = true;
    while (this.#checks.size > 0) {
      await applied.reached((applied.index + 1) as Index);
      for (const check of this.#checks) check();
    }
    this.#isChecking = false;
  }

  #connected(): KvClient {
    const { phase, problem } = this.#member.machine.takeover;
    if (phase === TakeoverPhase.FAILED) throw new StoreError('UNKNOWN', `the takeover has failed: ${problem}`);
    if (this.etcd === undefined) throw new StoreError('UNKNOWN', 'this member needs --takeover-endpoints');
    return this.etcd;
  }

  #optionsOf({ atMs, signal }: Deadline): CallOptions {
    const timeoutMs = Math.max(1, Math.ceil(atMs - this.#member.io.clock.nowMs()));
    return { timeoutMs, attemptTimeoutMs: UPSTREAM_LIMITS.attemptMs, ...(signal && { signal }) };
  }
}

/**
 * Returns undefined for the error of etcd's fence, and throws any other. Such a write had no effect, so it can be
 * repeated.
 */
function unlessFenced(error: unknown): undefined {
  if (error instanceof StoreError && error.code === 'CORRUPT') return undefined;
  throw error;
}

async function send(etcd: KvClient, body: ForwardedBody, options: CallOptions): Promise<Written> {
  switch (body.case) {
    case 'put': {
      const { header, prevKv } = await etcd.put(body.put, options);
      return { outcome: { type: 'put', prevKv }, revision: (header?.revision ?? 0) as Revision };
    }
    case 'txn':
      return written({ type: 'txn', response: await etcd.txn(body.txn, options) });
    case 'deleteRange':
      return written({ type: 'deleteRange', response: await etcd.deleteRange(body.deleteRange, options) });
    case 'compaction':
      return written({
        type: 'compact',
        response: await etcd.compact({ ...body.compaction, physical: false }, options),
      });
    case 'leaseGrant':
      return written({ type: 'leaseGrant', response: await etcd.leaseGrant(body.leaseGrant, options) });
    case 'leaseRevoke':
      return written({ type: 'leaseRevoke', response: await etcd.leaseRevoke(body.leaseRevoke, options) });
  }
}

function written(outcome: Extract<Written['outcome'], { readonly response: unknown }>): Written {
  return { outcome, revision: (outcome.response.header?.revision ?? 0) as Revision };
}
