import type { ApiServers, Identity } from '../../kube-client/access.ts';
import { KubeClient, successOf } from '../../kube-client/client.ts';
import { Connections } from '../../kube-client/connections.ts';
import type { Read } from '../../kube-client/list.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CHECK_LIMITS } from './limits.ts';

/** The requests of a check. Errors of all: StatusError. */
export class CheckApi {
  readonly #client: KubeClient;
  readonly #direct: Connections;

  constructor({ apiServers, identity }: { readonly apiServers: ApiServers; readonly identity: Identity }) {
    this.#client = new KubeClient(apiServers, identity, { timeoutMs: CHECK_LIMITS.requestMs });
    this.#direct = new Connections({ ...apiServers, ...identity });
  }

  readonly read: Read = async <T>(path: string) => {
    const answer = await this.#client.send({ path });
    return answer.status === 404 ? undefined : (successOf(answer) as T);
  };

  async create<T>(path: string, body: object): Promise<T> {
    return successOf(await this.#client.send({ method: 'POST', path, body })) as T;
  }

  /** Deletes an object or a collection without waiting for a kubelet, which may be down. */
  async remove(path: string): Promise<void> {
    const request = { method: 'DELETE', path: `${path}?gracePeriodSeconds=0`, repeatable: true };
    const answer = await this.#client.send({ ...request, timeoutMs: CHECK_LIMITS.removalMs });
    if (answer.status !== 404 && answer.status !== 409) successOf(answer);
  }

  /** Returns the beginning of a server's log. */
  async readLog(podPath: string, timeoutMs: number): Promise<string> {
    const path = `${podPath}/log?container=server&limitBytes=256`;
    // The API server waits longer for a kubelet than the check does.
    const answer = await this.#client.send({ path, timeoutMs }).catch(() => {
      throw new StatusError(504, `no log has arrived within ${timeoutMs / 1000} s`);
    });
    return (successOf(answer) as { readonly message?: string }).message ?? '';
  }

  /** Reports whether the controllers are known to be paused. Only the server that leads them has that metric set. */
  async areControllersPaused(servers: readonly string[]): Promise<boolean> {
    const urls = new Set([
      ...this.#client.urls,
      ...(servers.length > 1 ? servers : []).map((each) => `https://${each}`),
    ]);
    const ask = (url: string): Promise<boolean> =>
      this.#direct.send({ url: `${url}/metrics`, accept: 'text/plain', timeoutMs: CHECK_LIMITS.pauseMs }).then(
        ({ text }) => /^keelson_controllers_paused(?:\{.*\})? 1$/m.test(text),
        () => false,
      );
    return (await Promise.all([...urls].map(ask))).includes(true);
  }

  close(): void {
    this.#client.close();
    this.#direct.close();
  }
}
