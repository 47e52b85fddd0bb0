import { join } from 'node:path';
import { freePorts } from '../../../io/node/free-ports.ts';
import { untilReady } from '../../../kube-client/ready.ts';
import { ensurePki } from '../../../pki/store.ts';
import type { ClusterUnderTest } from '../../kubernetes/workload.ts';
import { CLUSTER_LIMITS } from '../limits.ts';
import { ChaosProcess } from './process.ts';

export interface ApiServersOptions {
  /** The cluster's directory, which holds the certificates and logs. */
  readonly directory: string;
  /** The store's client URLs. Each has one API server, which lists that URL first and the others as fallbacks. */
  readonly memberUrls: readonly string[];
  readonly script: string;
  /** Called when an API server ended that the harness did not kill. */
  readonly onDied: (apiServer: ChaosProcess, how: string) => void;
}

/** The API servers of a cluster: one beside each member, as on the masters of a Kubernetes cluster. */
export class ApiServers {
  readonly processes: readonly ChaosProcess[];
  readonly urls: readonly string[];
  /** Credentials of a user with all permissions. */
  readonly credentials: NonNullable<ClusterUnderTest['credentials']>;

  private constructor(
    processes: readonly ChaosProcess[],
    urls: readonly string[],
    credentials: NonNullable<ClusterUnderTest['credentials']>,
  ) {
    this.processes = processes;
    this.urls = urls;
    this.credentials = credentials;
  }

  /** Makes the certificates that they share; nothing runs yet. */
  static async plan(options: ApiServersOptions): Promise<ApiServers> {
    const { directory, memberUrls, script } = options;
    const { ca, admin } = await ensurePki(join(directory, 'pki'));
    const ports = await freePorts(memberUrls.length);
    const processes = ports.map((port, i): ChaosProcess => {
      const name = `api${i + 1}`;
      const own = memberUrls.slice(i, i + 1);
      const servers = [...own, ...memberUrls.filter((url) => !own.includes(url))];
      const apiServer: ChaosProcess = new ChaosProcess({
        name,
        script,
        args: () => [
          ...['apiserver', '--etcd-servers', servers.join(','), '--cert-dir', directory, '--admin-kubeconfig', 'none'],
          ...['--bind-address', '127.0.0.1', '--secure-port', String(port), '--log-level', 'info'],
        ],
        logPath: join(directory, 'logs', `${name}.log`),
        onDied: (how) => options.onDied(apiServer, how),
      });
      return apiServer;
    });
    const urls = ports.map((port) => `https://127.0.0.1:${port}`);
    return new ApiServers(processes, urls, { ca: ca.certificatePem, cert: admin.certificatePem, key: admin.keyPem });
  }

  /** Starts every API server that is down. */
  start(): void {
    for (const process of this.processes) process.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.processes.map((process) => process.stop()));
  }

  /** Resolves when all API servers are ready. Errors: on a timeout, the server that is not ready and its response. */
  async untilReady(): Promise<void> {
    const signal = AbortSignal.timeout(CLUSTER_LIMITS.readyMs);
    await Promise.all(this.urls.map((url) => untilReady(`${url}/readyz`, signal, { ca: this.credentials.ca })));
  }
}
