import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../../../io/node/free-ports.ts';
import { Connections } from '../../../kube-client/connections.ts';
import { client, KEELSON, Kubectl } from '../../kit/cluster.ts';
import {
  ADMIN_TOKEN,
  servingFlags,
  startKubeMaster,
  untilApiServerIsReady,
  writeKubeconfig,
  writeTokens,
} from '../../kit/kubernetes.ts';
import { type Running, start } from '../../kit/process.ts';

/** The path of the kube-apiserver to test with, when this machine has one. */
export const KUBE_APISERVER = process.env['KEELSON_TEST_KUBE_APISERVER'];

const FLAGS = [
  ...['--authorization-mode=RBAC', '--event-ttl=15s', '--etcd-compaction-interval=20s'],
  // No controller creates service accounts here, but pods must still be admitted.
  '--disable-admission-plugins=ServiceAccount',
];

/** A kube-apiserver that runs on some store, and a kubectl configured for it. */
export interface KubeApiserver {
  readonly api: KubeApi;
  readonly kubectl: Kubectl;
  readonly process: Running;
  stop(): Promise<void>;
}

/** Starts an unmodified kube-apiserver with default settings, except for its address, the event TTL and `flags`. */
export async function startKubeApiserver(
  folder: string,
  storeUrls: readonly string[],
  flags: readonly string[] = [],
): Promise<KubeApiserver> {
  await mkdir(folder, { recursive: true });
  const [port = 0] = await freePorts(1);
  writeTokens(folder);
  const kubeconfig = writeKubeconfig(join(folder, 'kubeconfig'), {
    server: `https://127.0.0.1:${port}`,
    token: ADMIN_TOKEN,
  });
  const processes: Running[] = [];
  try {
    await startKubeMaster({ folder, port, storeUrls, flags: [...FLAGS, ...flags], wait: { everyMs: 200 } }, processes);
  } catch (error) {
    await processes[0]?.stop('SIGKILL');
    throw error;
  }
  const [process = assert.fail('kube-apiserver has not started')] = processes;
  const api = new KubeApi(port);
  return {
    api,
    kubectl: new Kubectl(client('KUBECTL'), kubeconfig, join(folder, 'cache')),
    process,
    stop: async () => {
      api.close();
      await process.stop();
    },
  };
}

/** Starts `keelson apiserver` beside a kube-apiserver, with the same administrator. The caller must stop it. */
export async function startKeelsonApiserver(
  folder: string,
  storeUrls: readonly string[],
  flags: readonly string[],
): Promise<Pick<KubeApiserver, 'api' | 'process'>> {
  await mkdir(folder, { recursive: true });
  const [port = 0] = await freePorts(1);
  writeTokens(folder);
  // The tests list the differences between the real server's release and this one.
  const own = ['--emulated-version=1.36', ...flags];
  const process = start(KEELSON, ['apiserver', ...servingFlags({ folder, port, storeUrls }), ...own]);
  try {
    await untilApiServerIsReady(`https://127.0.0.1:${port}`, process);
  } catch (error) {
    await process.stop('SIGKILL');
    throw error;
  }
  return { api: new KubeApi(port), process };
}

export interface Answer {
  readonly status: number;
  readonly body: KubeObject;
}

/** The fields of an object that these tests read. */
export interface KubeObject {
  readonly kind?: string;
  readonly message?: string;
  readonly metadata?: { readonly name?: string; readonly resourceVersion?: string; readonly continue?: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: {
    readonly clusterIPs?: readonly string[];
    readonly ports?: readonly { readonly nodePort?: number }[];
  };
  readonly items?: readonly KubeObject[];
}

export interface WatchEvent {
  readonly type: string;
  readonly object: KubeObject;
}

/** The administrator's requests to a server on loopback. None is retried, so tests see every response. */
export class KubeApi {
  readonly port: number;
  readonly #url: string;
  readonly #connections = new Connections({ token: ADMIN_TOKEN, isInsecure: true });

  constructor(port: number) {
    this.port = port;
    this.#url = `https://127.0.0.1:${port}`;
  }

  async call(method: string, path: string, body?: object | string): Promise<Answer> {
    const { status, headers, text } = await this.#connections.send({
      url: this.#url + path,
      method,
      body,
      timeoutMs: 20_000,
    });
    return { status, body: headers['content-type']?.startsWith('application/json') ? JSON.parse(text) : {} };
  }

  /** Passes on the events of a watch until `signal` aborts or the server ends it. */
  async watch(
    path: string,
    { signal, onEvent }: { readonly signal: AbortSignal; readonly onEvent: (event: WatchEvent) => void },
  ): Promise<void> {
    const onLine = (line: string): void => onEvent(JSON.parse(line));
    try {
      const { status, text } = await this.#connections.send({
        url: this.#url + path,
        signal,
        onLine,
        timeoutMs: 3_600_000,
      });
      assert.equal(status, 200, text);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  close(): void {
    this.#connections.close();
  }
}
