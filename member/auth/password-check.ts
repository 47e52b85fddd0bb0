import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { type Passwords, PasswordsBusyError } from '../../io/interfaces.ts';
import type { User } from '../../proto/gen/etcd.ts';
import { TOKEN_LIMITS } from '../limits.ts';

/** The salt and digest of a dummy bcrypt hash that matches no password. */
const DUMMY_SALT_AND_DIGEST = `${'.'.repeat(22)}${'/'.repeat(31)}`;

/** Hashes and checks passwords. If `passwords` is undefined, the member does not support them. */
export class PasswordCheck {
  readonly #passwords: Passwords | undefined;
  readonly #cost: number;

  constructor(passwords: Passwords | undefined, cost: number) {
    this.#passwords = passwords;
    this.#cost = cost;
  }

  /**
   * Returns the hash to store. Errors: UNKNOWN with etcd's message if it is too long; TOO_MANY_REQUESTS, UNIMPLEMENTED.
   */
  async hash(password: string): Promise<Uint8Array> {
    if (isTooLong(password)) throw new StoreError('UNKNOWN', 'bcrypt: password length exceeds 72 bytes');
    return utf8Bytes(await this.#use((passwords) => passwords.hash(password, this.#cost)));
  }

  /**
   * Reports whether the password is the user's. A missing user, or one without a password, takes as long as a wrong
   * password, so that callers cannot discover user names. Errors: TOO_MANY_REQUESTS, UNIMPLEMENTED.
   */
  async matches(user: User | undefined, password: string): Promise<boolean> {
    const hash = user === undefined || user.options?.noPassword === true ? '' : utf8Text(user.password);
    const isPossible = hash !== '' && !isTooLong(password);
    const dummyHash = `$2b$${String(this.#cost).padStart(2, '0')}$${DUMMY_SALT_AND_DIGEST}`;
    const matches = await this.#use((passwords) =>
      isPossible ? passwords.matches(password, hash) : passwords.matches('', dummyHash),
    );
    return matches && isPossible;
  }

  async #use<T>(work: (passwords: Passwords) => Promise<T>): Promise<T> {
    if (this.#passwords === undefined) throw new StoreError('UNIMPLEMENTED', 'this member does not support passwords');
    try {
      return await work(this.#passwords);
    } catch (error) {
      if (error instanceof PasswordsBusyError) throw new StoreError('TOO_MANY_REQUESTS');
      throw error;
    }
  }
}

function isTooLong(password: string): boolean {
  return utf8Bytes(password).length > TOKEN_LIMITS.maxPasswordBytes;
}
