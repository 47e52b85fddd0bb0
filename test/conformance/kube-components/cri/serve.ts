import { rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { Registry } from 'prom-client';
import { CONNECTION_DEFAULTS } from '../../../../rpc/connection-options.ts';
import { grpcTransport } from '../../../../rpc/grpc/transport.ts';
import { RpcMetrics } from '../../../../rpc/metrics.ts';
import { ContainerRuntime, type StreamingUrl } from './runtime.ts';

/** Serves a fake container runtime on a Unix socket for a kubelet. */
export async function serveRuntime(
  path: string,
  streamingUrl: StreamingUrl,
): Promise<{ readonly errors: readonly string[]; close(): Promise<void> }> {
  const errors: string[] = [];
  const note = (fields: object, message: string): void =>
    void errors.push(`${message} ${Object.values(fields).map(String).join(' ')}`);
  const transport = grpcTransport(new ContainerRuntime(streamingUrl).handlers, {
    metrics: new RpcMetrics(new Registry()),
    logger: { info: () => undefined, warn: note, error: note },
    connections: CONNECTION_DEFAULTS,
  });
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
    transport.accept(socket);
  });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(path, resolve));
  return {
    errors,
    close: async () => {
      server.close();
      for (const socket of sockets) socket.destroy();
      await transport.close();
      await rm(path, { force: true });
    },
  };
}
