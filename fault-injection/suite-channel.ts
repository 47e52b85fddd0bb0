import { EventEmitter } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Exchange, Filter } from '../apiserver/filters/exchange.ts';
import { StoreError } from '../base/store-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import { EMPTY_PUT_REQUEST } from '../proto/gen/etcd.ts';
import { apiInterceptor } from './api-interceptor.ts';
import { linkToSupervisor, type Port, serveChild } from './child-channel.ts';
import { INJECT_LIMITS } from './limits.ts';
import type { InjectorLink } from './link.ts';

/** The variable with the Unix socket at which `keelson chaos test` awaits the API servers that envtest starts. */
export const SUITE_SOCKET = 'KEELSON_SUITE_SOCKET';

/** Passes the requests of the API server behind a socket to the injector. */
export const serveSuiteSocket = (socket: Socket, link: InjectorLink): void => serveChild(new SocketPort(socket), link);

/** Returns the filter of such an API server. It reports a request's `Keelson-Sender` header as its user. */
export function suiteInterceptor(address: string, kv: KvClient): Filter {
  const remote = linkToSupervisor(undefined, new SocketPort(connect(address)));
  const link: InjectorLink = {
    begin(facts, onOrder) {
      const call = remote.begin(facts, onOrder);
      const admission = call.admission.then(async (given) => {
        if (given.type === 'serve' && given.rewritesFirst && facts.key !== undefined) await rewrite(kv, facts.key);
        return given;
      });
      return { ...call, admission };
    },
  };
  const intercept = apiInterceptor(link, { senderOf });
  return (exchange, next) =>
    ['get', 'list'].includes(exchange.info.verb) ? next(exchange) : intercept(exchange, next);
}

const senderOf = ({ request }: Exchange): string => String(request.headers['keelson-sender'] ?? '');

async function rewrite(kv: KvClient, key: string): Promise<void> {
  const request = { ...EMPTY_PUT_REQUEST, key, ignoreValue: true, ignoreLease: true };
  await kv.put(request, { timeoutMs: INJECT_LIMITS.callMs }).catch((error: unknown) => {
    if (!(error instanceof StoreError && error.code === 'KEY_NOT_FOUND')) throw error;
  });
}

/** Carries each message as a line of JSON. */
class SocketPort extends EventEmitter implements Port {
  readonly #socket: Socket;

  constructor(socket: Socket) {
    super();
    this.#socket = socket;
    const close = (): void => void socket.destroy();
    socket.on('error', close).once('close', () => this.emit('disconnect'));
    const lines = createInterface({ input: socket }).on('error', close);
    lines.on('line', (line) => {
      try {
        this.emit('message', JSON.parse(line));
      } catch {
        close(); // A killed process can leave half a line.
      }
    });
  }

  get connected(): boolean {
    return !this.#socket.destroyed;
  }

  send(message: object): void {
    this.#socket.write(`${JSON.stringify(message)}\n`);
  }
}
