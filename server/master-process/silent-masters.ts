import { SilentServers } from '../../apiserver/controller-runner/silent-servers.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { READINESS_HEADERS } from '../balance/headers.ts';
import { MASTER_LIMITS } from '../master/state/limits.ts';
import { readRegistrations } from '../master/state/registration.ts';

/** Passes the member's verdict on silent peers to the API server, and through `/readyz` to balancers. */
export class SilentMasters {
  readonly servers = new SilentServers();
  readonly #kv: KvClient;
  readonly #self: string;
  #silent: readonly string[] = [];

  /** Members are given by their IDs in hexadecimal. */
  constructor(kv: KvClient, self: string) {
    this.#kv = kv;
    this.#self = self;
  }

  get headers(): Readonly<Record<string, string>> {
    const { member, silent } = READINESS_HEADERS;
    return { [member]: this.#self, ...(this.#silent.length > 0 && { [silent]: this.#silent.join() }) };
  }

  /** Replaces the verdict. If the addresses cannot be read, the leases of those servers expire as usual. */
  update(silent: readonly string[]): void {
    if (silent.join() === this.#silent.join()) return;
    this.#silent = silent;
    this.servers.report([]);
    this.#locate(silent).then(
      (addresses) => this.#silent === silent && this.servers.report(addresses),
      () => undefined,
    );
  }

  async #locate(silent: readonly string[]): Promise<readonly string[]> {
    const call = { timeoutMs: MASTER_LIMITS.callMs };
    const [{ members }, registrations] = await Promise.all([
      this.#kv.memberList({ linearizable: false }, call),
      readRegistrations(this.#kv, call),
    ]);
    return members
      .filter(({ ID }) => silent.includes(ID.toString(16)))
      .flatMap(({ peerURLs: [peerUrl = ''] }) => registrations.get(peerUrl)?.apiUrl.replace('https://', '') ?? []);
  }
}
