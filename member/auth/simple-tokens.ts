import { createHash } from 'node:crypto';
import { byteString } from '../../base/bytes.ts';
import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { Identity } from '../../proto/gen/command.ts';
import type { Applied, AuthEvent } from '../../storage/machine/machine.ts';
import type { Deadline } from '../clients/deadline.ts';
import { TOKEN_LIMITS } from '../limits.ts';
import type { TokenProvider } from './token-provider.ts';

export interface SimpleTokensOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly ttlMs: number;
  /** Returns the index of the last entry that this member has applied. */
  readonly appliedIndex: () => number;
  /** Errors: those of the proposal and of the command. */
  readonly propose: (body: CommandBody, deadline: Deadline) => Promise<Applied>;
}

interface Known {
  readonly user: string;
  readonly index: number;
  untilMs: number;
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const SECRET_LETTERS = 16;
const TOKEN = /^([a-zA-Z]{16})\.([0-9]{1,16})$/;

/**
 * Tokens of the form `SECRET.INDEX`: 16 random letters and the index of the log entry that announced the token to all
 * members. The log carries only a digest of the secret, so nothing on disk can be used to log in. A token expires
 * `ttlMs` after its last use at this member. After a restart, a member knows only the tokens whose entries it replays.
 * Source: etcd server/auth/simple_token.go (format and lifetime).
 */
export class SimpleTokens implements TokenProvider {
  readonly #options: SimpleTokensOptions;
  /** Tokens by digest. Invariant: ordered by last use, and therefore by `untilMs`. */
  readonly #tokens = new Map<string, Known>();

  constructor(options: SimpleTokensOptions) {
    this.#options = options;
  }

  /** The number of known tokens. */
  get size(): number {
    return this.#tokens.size;
  }

  identify(token: string, authRevision: number): Identity | 'later' | undefined {
    const match = TOKEN.exec(token);
    if (match === null) return undefined;
    this.#dropExpired();
    const [, secret = '', index = ''] = match;
    const digest = digestOf(secret);
    const known = this.#tokens.get(digest);
    if (known === undefined) return Number(index) > this.#options.appliedIndex() ? 'later' : undefined;
    if (known.index !== Number(index)) return undefined;
    this.#use(digest, known);
    return { user: known.user, authRevision };
  }

  async issue(user: string, authRevision: number, deadline: Deadline): Promise<string> {
    const secret = this.#secret();
    const tokenDigest = createHash('sha256').update(secret).digest();
    const authenticate = { user, authRevision, tokenDigest };
    const body: CommandBody = { case: 'auth', auth: { change: { case: 'authenticate', authenticate } } };
    const { index } = await this.#options.propose(body, deadline);
    return `${secret}.${index}`;
  }

  applied(event: AuthEvent, index: number): void {
    switch (event.type) {
      case 'token':
        this.#use(event.digest, { user: event.user, index, untilMs: 0 });
        break;
      case 'tokensVoid':
        for (const [digest, { user }] of this.#tokens) if (user === event.user) this.#tokens.delete(digest);
        break;
      case 'disabled':
        this.reset();
        break;
    }
  }

  reset(): void {
    this.#tokens.clear();
  }

  #use(digest: string, known: Known): void {
    known.untilMs = this.#options.clock.nowMs() + this.#options.ttlMs;
    this.#tokens.delete(digest);
    this.#tokens.set(digest, known);
    const oldest = this.#tokens.keys().next();
    if (this.#tokens.size > TOKEN_LIMITS.maxSimpleTokens && !oldest.done) this.#tokens.delete(oldest.value);
  }

  #dropExpired(): void {
    const nowMs = this.#options.clock.nowMs();
    for (const [digest, { untilMs }] of this.#tokens) {
      if (untilMs > nowMs) return;
      this.#tokens.delete(digest);
    }
  }

  #secret(): string {
    let secret = '';
    while (secret.length < SECRET_LETTERS) {
      for (const byte of this.#options.random.bytes(SECRET_LETTERS)) {
        // Skip bytes beyond the last whole multiple, which would bias the letters.
        if (byte < 4 * LETTERS.length && secret.length < SECRET_LETTERS) secret += LETTERS[byte % LETTERS.length];
      }
    }
    return secret;
  }
}

function digestOf(secret: string): string {
  return byteString(createHash('sha256').update(secret).digest());
}
