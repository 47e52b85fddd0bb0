import { type Duplex, PassThrough, Readable, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { isTrue } from '../../apiserver/api/core/pod-log-query.ts';
import { ApiError, badRequest } from '../../apiserver/errors.ts';
import type { Exchange, Filter } from '../../apiserver/filters/exchange.ts';
import { CHANNEL, streamsOf, V4, V5 } from '../../apiserver/handlers/streams/command.ts';
import { isWebSocketRequest, protocolsOf } from '../../apiserver/handlers/streams/handshake.ts';
import { acceptWebSocket } from '../../net/websocket.ts';
import type { ProcessGroup, Streams } from '../process-group.ts';
import { POD_LIMITS } from './limits.ts';
import { type SpdyStream, serveSpdy } from './spdy.ts';

/** Starts the script that responds to a command. */
export type ExecScript = (call: {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly streams: Streams;
}) => Promise<ProcessGroup>;

/** The channels of a connection. `finish` sends the command's Status, and closes the connection. */
type Channels = Streams & { readonly finish: (status: string) => void };
type Accept = (socket: Duplex, head: Buffer) => Promise<Channels | undefined>;

/**
 * Returns the filter that serves `pods/exec` with a script. It takes over when the API server finds that the node is
 * simulated, which is after authorization, admission and the checks of the Pod and the container.
 */
export const scriptedExec =
  (script: ExecScript | undefined, onUnscripted: () => void): Filter =>
  async (exchange, next) => {
    const { info, query, request } = exchange;
    if (info.subresource !== 'exec' || !request.wantsUpgrade) return next(exchange);
    try {
      return await next(exchange);
    } catch (error) {
      if (!(error instanceof ApiError && error.tag === 'simulated-node')) throw error;
      if (script === undefined) {
        onUnscripted();
        throw error;
      }
    }
    const accept = isWebSocketRequest(request.headers) ? overWebSocket(exchange) : overSpdy(exchange);
    const env = { POD_NAMESPACE: info.namespace, POD_NAME: info.name, CONTAINER_NAME: query.get('container') ?? '' };
    const open = async (socket: Duplex, head: Buffer): Promise<void> => {
      const streams = await accept(socket, head);
      if (streams === undefined) return;
      const { code } = await (await script({ args: query.getAll('command'), env, streams })).exited;
      await Promise.all([streams.stdout, streams.stderr].map((stream) => finished(stream.end())));
      streams.finish(exitStatusOf(code));
    };
    return { type: 'tunnel', status: 101, headers: {}, open };
  };

/** Returns how a command ended, as clients read it from the error stream. */
export function exitStatusOf(exitCode: number): string {
  if (exitCode === 0) return JSON.stringify({ metadata: {}, status: 'Success' });
  return JSON.stringify({
    metadata: {},
    status: 'Failure',
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  });
}

const discard = (): Writable => new PassThrough().resume();

function overWebSocket({ request: { headers }, query }: Exchange): Accept {
  const protocol = [V5, V4].find((name) => protocolsOf(headers)?.names.includes(name));
  const key = headers['sec-websocket-key'];
  if (protocol === undefined || key === undefined) throw badRequest(`the WebSocket must use ${V5} or ${V4}`);
  return async (socket, head) => {
    const stdin = new PassThrough();
    const connection = acceptWebSocket(socket, {
      key,
      head,
      headers: { 'sec-websocket-protocol': protocol },
      maxMessageBytes: POD_LIMITS.maxExecBytes,
      highWaterBytes: POD_LIMITS.maxExecBytes,
      onMessage: (message): void => {
        if (message[0] === CHANNEL.close && message[1] === CHANNEL.stdin) stdin.end();
        if (message[0] === CHANNEL.stdin && stdin.writable && !stdin.write(message.subarray(1))) connection?.pause();
      },
    });
    if (connection === undefined) return undefined;
    stdin.on('drain', () => connection.resume());
    socket.on('close', () => stdin.end());
    if (!isTrue(query, 'stdin')) stdin.end();
    const send = (channel: number, bytes: Buffer): Promise<void> => {
      connection.send(Buffer.concat([Buffer.of(channel), bytes]), { isText: false });
      return connection.drained();
    };
    const output = (name: 'stdout' | 'stderr'): Writable =>
      isTrue(query, name)
        ? new Writable({ write: (bytes, _, done) => void send(CHANNEL[name], bytes).then(() => done()) })
        : discard();
    const finish = (status: string): void =>
      void send(CHANNEL.error, Buffer.from(status)).then(() => connection.close());
    return { stdin, stdout: output('stdout'), stderr: output('stderr'), finish };
  };
}

function overSpdy({ query }: Exchange): Accept {
  const wanted = streamsOf(query);
  return (socket, head) =>
    new Promise((resolve, reject) => {
      const streams = new Map<string | undefined, SpdyStream>();
      const output = (name: string): Writable => streams.get(name)?.output ?? discard();
      const onStream = (stream: SpdyStream): void => {
        streams.set(stream.headers.get('streamtype'), stream);
        if (!wanted.every((name) => streams.has(name))) return;
        const stdin = streams.get('stdin')?.input ?? Readable.from([]);
        const finish = (status: string): void => {
          stdin.resume();
          output('error').end(status);
        };
        resolve({ stdin, stdout: output('stdout'), stderr: output('stderr'), finish });
      };
      serveSpdy(socket, { head, protocol: V4, onStream }).then(() => resolve(undefined), reject);
    });
}
