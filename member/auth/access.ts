import { StoreError } from '../../base/store-error.ts';
import type { CallCredentials, CallOptions } from '../../etcd-client/kv-client.ts';
import type { CommandOptions } from '../../proto/command.ts';
import type { CommandBody, ForwardedBody } from '../../proto/command-rules.ts';
import type { Identity } from '../../proto/gen/command.ts';
import { NOBODY, type Rights } from '../../storage/auth/authorize.ts';
import type { Applied, Outcome } from '../../storage/machine/machine.ts';
import type { Deadline } from '../clients/deadline.ts';
import type { Written } from '../clients/upstream.ts';
import { TOKEN_LIMITS } from '../limits.ts';
import type { Member } from '../member.ts';
import type { TokenProvider } from './token-provider.ts';

/** Checks the caller's permissions and returns an error if they are insufficient. */
export type RightsCheck = (rights: Rights) => StoreError | undefined;

/** A command that was applied successfully. */
export type Accepted<T extends Outcome['type']> = Written & {
  readonly outcome: Extract<Outcome, { readonly type: T }>;
};

/**
 * Authenticates and authorizes a client's reads and writes. A read is checked in the same turn in which the state is
 * read, and a command before it is proposed. The state machine checks a command again when it applies it.
 */
export class Access {
  /** Whether the caller is the member's own process, which is trusted and needs no credentials. */
  readonly isOwn: boolean;
  readonly #member: Member;
  /** The options for commands that need no user lookup. */
  readonly #unnamed: CommandOptions;

  constructor(member: Member, { isOwn }: { readonly isOwn: boolean }) {
    this.isOwn = isOwn;
    this.#member = member;
    this.#unnamed = { identity: isOwn ? undefined : NOBODY };
  }

  /**
   * Returns the caller's identity, or undefined for the store itself, which may do everything. The result is a promise
   * only for a token that this member has not seen yet. While authentication is disabled, every caller is NOBODY.
   * Errors: AUTH_INVALID_TOKEN, AUTH_OLD_REVISION; those of a read barrier.
   */
  identify(options: CallOptions | undefined): Identity | undefined | Promise<Identity> {
    if (this.isOwn) return undefined;
    if (!this.#member.machine.auth.enabled) return NOBODY;
    return this.#identify(options?.credentials, this.#member.deadline(options));
  }

  /** Runs `check` against the current users and roles. Call it in the same turn in which the state is read. */
  refusal(identity: Identity | undefined, check: RightsCheck): StoreError | undefined {
    return identity === undefined ? undefined : check({ auth: this.#member.machine.auth, identity });
  }

  /**
   * Resolves with the caller's identity if `check` passes. A failed check is repeated after a read barrier, because
   * this member may not have applied a recent grant. Errors: those of `identify` and of `check`.
   */
  authorize(options: CallOptions | undefined, check: RightsCheck): Promise<Identity | undefined> {
    return this.#authorize(options?.credentials, this.#member.deadline(options), check);
  }

  /** Proposes a command on behalf of the caller. Errors: those of `authorize`, Member.propose and the command. */
  propose<T extends Outcome['type']>(
    body: CommandBody,
    expected: T,
    options: CallOptions | undefined,
  ): Promise<Accepted<T>> {
    const member = this.#member;
    const deadline = member.deadline(options);
    const credentials = options?.credentials;
    // While authentication is disabled, a call without credentials has no identity that could become stale.
    const isNamed = !this.isOwn && (credentials !== undefined || member.machine.auth.enabled);
    const applied = isNamed
      ? this.#proposeNamed(body, deadline, credentials)
      : member.propose(body, deadline, this.#unnamed);
    return applied.then((done) => accepted(done, expected));
  }

  /** Like `propose`, for a write that etcd decides until a takeover has switched. */
  async forward<T extends Outcome['type']>(
    body: ForwardedBody,
    expected: T,
    options: CallOptions | undefined,
  ): Promise<Accepted<T>> {
    const member = this.#member;
    const written = await member.upstream.write(body, member.deadline(options), () =>
      this.authorize(options, ({ identity }) => member.machine.forbids(identity, body)),
    );
    return written === undefined ? this.propose(body, expected, options) : accepted(written, expected);
  }

  /** Authorizes and proposes a command, retrying if users or roles change before it is applied. */
  async #proposeNamed(
    body: CommandBody,
    deadline: Deadline,
    credentials: CallCredentials | undefined,
  ): Promise<Applied> {
    const member = this.#member;
    for (let tries = 1; ; tries++) {
      const identity = await this.#authorize(credentials, deadline, (rights) =>
        member.machine.forbids(rights.identity, body),
      );
      const applied = await member.propose(body, deadline, { identity });
      const { outcome } = applied;
      const isOutdated = outcome.type === 'error' && isStale(outcome.error, credentials);
      if (!isOutdated || tries >= TOKEN_LIMITS.maxTries) return applied;
      await member.readBarrier(deadline);
    }
  }

  async #authorize(
    credentials: CallCredentials | undefined,
    deadline: Deadline,
    check: RightsCheck,
  ): Promise<Identity | undefined> {
    if (this.isOwn) return undefined;
    const identity = await this.#identify(credentials, deadline);
    if (this.refusal(identity, check) === undefined) return identity;
    await this.#member.readBarrier(deadline);
    const again = await this.#identify(credentials, deadline);
    const error = this.refusal(again, check);
    if (error !== undefined) throw error;
    return again;
  }

  #identify(credentials: CallCredentials | undefined, deadline: Deadline): Identity | Promise<Identity> {
    const { auth } = this.#member.machine;
    if (!auth.enabled) return NOBODY;
    const { token, certificateName = '' } = credentials ?? {};
    if (token === undefined) {
      return certificateName === '' ? NOBODY : { user: certificateName, authRevision: auth.revision };
    }
    const known = token.length > TOKEN_LIMITS.maxTokenBytes ? undefined : this.#identifyToken(token);
    if (known === 'later') return this.#identifyLater(token, deadline);
    return known instanceof Promise ? known.then((identity) => this.#current(identity)) : this.#current(known);
  }

  #identifyToken(token: string): ReturnType<TokenProvider['identify']> {
    return this.#member.tokens.identify(token, this.#member.machine.auth.revision);
  }

  async #identifyLater(token: string, deadline: Deadline): Promise<Identity> {
    await this.#member.readBarrier(deadline);
    const known = await this.#identifyToken(token);
    return this.#current(known === 'later' ? undefined : known);
  }

  /** Returns the identity, unless it is invalid or predates the last change of users and roles. */
  #current(identity: Identity | undefined): Identity {
    if (identity === undefined) throw new StoreError('AUTH_INVALID_TOKEN');
    if (identity.authRevision < this.#member.machine.auth.revision) throw new StoreError('AUTH_OLD_REVISION');
    return identity;
  }
}

/** Narrows the outcome to the expected type, or throws the command's error. */
function accepted<T extends Outcome['type']>(applied: Written, expected: T): Accepted<T> {
  const { outcome } = applied;
  if (outcome.type === 'error') throw outcome.error;
  if (outcome.type === expected) return applied as Accepted<T>;
  throw new StoreError('INTERNAL', `a ${outcome.type} outcome of a ${expected}`);
}

/** Reports whether the command had no effect because the auth state changed between the check and the apply. */
function isStale({ code }: StoreError, credentials: CallCredentials = {}): boolean {
  if (code === 'AUTH_OLD_REVISION') return true;
  const isNamed = credentials.token !== undefined || credentials.certificateName !== undefined;
  return code === 'AUTH_USER_EMPTY' && isNamed;
}
