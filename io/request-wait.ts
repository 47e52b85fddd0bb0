import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { Server as TlsServer } from 'node:tls';

/**
 * Closes each connection of an HTTP/1.1 server that has had no request in progress for `limitMs`, whatever it sends
 * meanwhile. Node's idle timeout restarts with every byte, and its `headersTimeout` covers neither empty lines nor the
 * rest of an answered request. Returns a function that exempts a connection, for one that changes its protocol.
 */
export function limitRequestWait(server: Server, limitMs: number): (socket: Duplex) => void {
  const waits = new WeakMap<Duplex, { readonly timer: NodeJS.Timeout; open: number }>();
  server.on(server instanceof TlsServer ? 'secureConnection' : 'connection', (socket: Socket) => {
    // A connection is announced again after a declined upgrade.
    if (waits.has(socket)) return;
    const timer = setTimeout(() => waits.get(socket)?.open === 0 && socket.destroy(), limitMs).unref();
    waits.set(socket, { timer, open: 0 });
    socket.once('close', () => clearTimeout(timer));
  });
  server.on('request', ({ socket }, response) => {
    const wait = waits.get(socket);
    if (wait === undefined) return;
    wait.open++;
    response.once('close', () => {
      if (--wait.open === 0 && !socket.destroyed) wait.timer.refresh();
    });
  });
  return (socket) => void waits.delete(socket);
}
