import { readFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePorts } from '../../io/node/free-ports.ts';
import { sendTo } from '../apiserver/kit/server.ts';
import { KEELSON } from '../kit/cluster.ts';
import { eventually, type Running, start } from '../kit/process.ts';

export const WAIT = { timeoutMs: 120_000, everyMs: 100 };

/** A master on free ports of the loopback address, in a process group of its own. */
export class LocalMaster {
  readonly dataDir: string;
  readonly clientUrl: string;
  readonly #args: readonly string[];
  url = '';
  process: Running | undefined;

  /** `command` is `server` with its flags, which may replace the ports. */
  static async create(dataDir: string, command: readonly string[]): Promise<LocalMaster> {
    return new LocalMaster(dataDir, command, await freePorts(3));
  }

  constructor(dataDir: string, [, ...flags]: readonly string[], [api, client, peer]: readonly number[]) {
    this.dataDir = dataDir;
    this.clientUrl = `https://127.0.0.1:${client}`;
    this.#args = [
      ...['server', `--data-dir=${dataDir}`, '--advertise-address=127.0.0.1', `--secure-port=${api}`],
      ...[`--listen-client-urls=${this.clientUrl}`, `--listen-peer-urls=https://127.0.0.1:${peer}`, ...flags],
    ];
  }

  /** Starts the process, which the kernel kills if the test itself is killed. */
  launch({ program = KEELSON, env = {} } = {}): Running {
    const command = ['setpriv', '--pdeathsig=KILL', process.execPath, program, ...this.#args];
    this.process = start('setsid', command, { env });
    return this.process;
  }

  /** Starts the master and waits until it is ready. */
  async start(options?: Parameters<LocalMaster['launch']>[0]): Promise<Running> {
    const running = this.launch(options);
    const ready = /is ready at (\S+)\.\n/;
    await running.waitFor(ready, WAIT.timeoutMs);
    this.url = ready.exec(running.output())?.[1] ?? '';
    await this.untilReady();
    return running;
  }

  async untilReady(): Promise<void> {
    const about = (): string => this.process?.errors() ?? '';
    const isReady = async (): Promise<true | undefined> =>
      (await this.send('GET', '/readyz')).code === 200 || undefined;
    await eventually('the API server is ready', isReady, { ...WAIT, about });
  }

  /** Returns the TLS options for one of the master's certificates. */
  credentials(name = 'admin', ca = 'ca'): { ca: Buffer; cert: Buffer; key: Buffer } {
    const read = (file: string): Buffer => readFileSync(join(this.dataDir, 'pki', file));
    return { ca: read(`${ca}.crt`), cert: read(`${name}.crt`), key: read(`${name}.key`) };
  }

  /** Sends one request as the administrator. */
  send(method: string, path: string, body?: unknown): ReturnType<typeof sendTo> {
    return sendTo(this.url, new Agent(this.credentials()), { method, path, body, headers: undefined });
  }

  /** Returns one series of the member's metrics, or NaN. */
  async metric(series: string): Promise<number> {
    const options = { ...this.credentials('store-client', 'store-ca'), signal: AbortSignal.timeout(WAIT.timeoutMs) };
    const page = await new Promise<string>((resolve, reject) => {
      get(`${this.clientUrl}/metrics`, options, (response) => resolve(text(response))).on('error', reject);
    });
    return Number(
      page
        .split('\n')
        .find((line) => line.startsWith(`${series} `))
        ?.slice(series.length),
    );
  }
}
