import { AuthService } from '../proto/gen/etcd.ts';
import type { Channel } from './channel.ts';
import { type CallContext, CallError, callUnary, deadlineOf } from './grpc-call.ts';
import type { Metadata } from './grpc-stream.ts';
import type { CallCredentials } from './kv-client.ts';
import { CLIENT_LIMITS } from './limits.ts';

/** etcd's error messages that a new token can resolve. Source: etcd client/v3/retry_interceptor.go. */
const STALE_TOKEN = new Set([
  'etcdserver: invalid auth token',
  'etcdserver: revision of auth store is old',
  'etcdserver: user name is empty',
]);

/** The token for a store without authentication. It is not sent. */
const NO_TOKEN = '';

interface User {
  readonly username: string;
  readonly password: string;
}

/** The conditions that end a call early. */
type CallEndings = Pick<CallContext, 'deadlineMs' | 'signal'>;

const NO_METADATA: Metadata = [];

/** Provides each call's auth metadata: none, or a token obtained with the user's name and password. */
export class Credentials {
  readonly #user: User | undefined;
  #token: string | undefined;

  constructor(user: User | undefined) {
    this.#user = user;
  }

  /**
   * Returns a call's metadata, with the call's own token or else the user's. If there is no token yet, authenticates on
   * `channel` within the call's deadline. Errors: CallError.
   */
  metadata(channel: Channel, call: CallCredentials | undefined, limits: CallEndings): Metadata | Promise<Metadata> {
    const token = call?.token ?? this.#token;
    if (token !== undefined) return withToken(token);
    return this.#user === undefined ? NO_METADATA : this.#authenticate(channel, this.#user, limits);
  }

  /**
   * Obtains a token. If authentication is disabled, calls are made without one, so that clients can be configured with
   * a user before it is enabled. Source: etcd client/v3/client.go, getToken.
   */
  async #authenticate(channel: Channel, user: User, { deadlineMs, signal }: CallEndings): Promise<Metadata> {
    const request = { name: user.username, password: user.password };
    const { token } = await callUnary(channel, AuthService.Authenticate, request, {
      metadata: NO_METADATA,
      deadlineMs: deadlineMs ?? deadlineOf(undefined, CLIENT_LIMITS.defaultTimeoutMs),
      signal,
    }).catch((error: unknown) => {
      if (error instanceof CallError && error.storeError.code === 'AUTH_NOT_ENABLED') return { token: NO_TOKEN };
      throw error;
    });
    this.#token = token;
    return withToken(token);
  }

  /** Discards the token if the error `text` means that it is stale, and reports whether the call should be retried. */
  forgetStale(text: string): boolean {
    if (this.#user === undefined || !STALE_TOKEN.has(text)) return false;
    this.#token = undefined;
    return true;
  }
}

function withToken(token: string): Metadata {
  return token === NO_TOKEN ? NO_METADATA : [['token', token]];
}
