import { createHash, randomBytes } from 'node:crypto';
import type { ApiServers, Identity } from '../kube-client/access.ts';
import { KubeClient } from '../kube-client/client.ts';
import type { Kind } from '../kube-client/kinds.ts';
import type { UsageReader } from '../kube-client/usage/reader.ts';
import { CONSOLE_LIMITS } from './limits.ts';

/** A browser that is signed in as a user of the cluster. */
export interface Session {
  /** The digest of its credentials. */
  readonly id: string;
  readonly user: string;
  readonly api: KubeClient;
  /** When an API server last confirmed that the user may see the members of the store. */
  maySeeMembersMs?: number;
  /** Remembers the API servers between refreshes. */
  usage?: UsageReader;
  /** The cached list of kinds that the cluster serves. */
  kinds?: { readonly readMs: number; readonly all: Promise<readonly Kind[]> };
}

/**
 * The browser's credentials: the cookie, and a key that only pages of this port can read, because browsers share
 * cookies between ports.
 */
export interface Credentials {
  readonly cookie: string;
  readonly key: string;
}

/** A session that a link has opened. It has no credentials, so it may be stored. */
export interface KeptSession {
  readonly id: string;
  readonly user: string;
  readonly usedMs: number;
}

/** Holds the sign-in link's code and the active sessions. */
export class Sessions {
  readonly #servers: ApiServers;
  /**
   * Sessions by credential digest, so that lookup time reveals nothing about credentials. The longest idle is first.
   */
  readonly #sessions = new Map<string, { readonly session: Session; readonly isOfLink: boolean; usedMs: number }>();
  #code = secret();

  constructor(servers: ApiServers) {
    this.#servers = servers;
  }

  /** The code in the next sign-in link. */
  get code(): string {
    return this.#code;
  }

  /** Reports whether `code` is the current sign-in code. */
  isCode(code: string): boolean {
    return digest(code) === digest(this.#code);
  }

  /** Reports whether `code` is the current sign-in code, and if so replaces it with a new one. */
  redeem(code: string): boolean {
    if (!this.isCode(code)) return false;
    this.#code = secret();
    return true;
  }

  clientOf(identity: Identity): KubeClient {
    // The page polls, and must show an outage at once.
    return new KubeClient(this.#servers, identity, { retries: 0 });
  }

  open(user: string, api: KubeClient, { isOfLink }: { readonly isOfLink: boolean }): Credentials {
    const credentials = { cookie: secret(), key: secret() };
    this.#dropIdle(CONSOLE_LIMITS.maxSessions - 1);
    const id = idOf(credentials);
    this.#sessions.set(id, { session: { id, user, api }, isOfLink, usedMs: Date.now() });
    return credentials;
  }

  /** Returns the sessions that links have opened. */
  kept(): readonly KeptSession[] {
    return [...this.#sessions.values()]
      .filter(({ isOfLink }) => isOfLink)
      .map(({ session: { id, user }, usedMs }) => ({ id, user, usedMs }));
  }

  /** Continues the sessions of an earlier process, whose links had this identity. */
  resume(kept: readonly KeptSession[], identity: Identity): void {
    for (const { id, user, usedMs } of kept)
      this.#sessions.set(id, { session: { id, user, api: this.clientOf(identity) }, isOfLink: true, usedMs });
  }

  find(credentials: Credentials): Session | undefined {
    this.#dropIdle(CONSOLE_LIMITS.maxSessions);
    const id = idOf(credentials);
    const found = this.#sessions.get(id);
    if (found === undefined) return undefined;
    found.usedMs = Date.now();
    this.#sessions.delete(id);
    this.#sessions.set(id, found);
    return found.session;
  }

  end(credentials: Credentials): void {
    const id = idOf(credentials);
    this.#sessions.get(id)?.session.api.close();
    this.#sessions.delete(id);
  }

  close(): void {
    for (const { session } of this.#sessions.values()) session.api.close();
    this.#sessions.clear();
  }

  #dropIdle(kept: number): void {
    const beforeMs = Date.now() - CONSOLE_LIMITS.sessionIdleMs;
    for (const [id, { session, usedMs }] of this.#sessions) {
      if (this.#sessions.size <= kept && usedMs >= beforeMs) return;
      session.api.close();
      this.#sessions.delete(id);
    }
  }
}

const secret = (): string => randomBytes(24).toString('base64url');
const digest = (text: string): string => createHash('sha256').update(text).digest('base64');
const idOf = ({ cookie, key }: Credentials): string => digest(`${cookie} ${key}`);
