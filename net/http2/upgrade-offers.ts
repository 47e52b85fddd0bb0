import type { IncomingMessage, Server, ServerOptions } from 'node:http';
import type { Duplex } from 'node:stream';

/** Reports whether a request switches to another protocol. */
export type WantsUpgrade = (request: IncomingMessage) => boolean;

interface UpgradeServerOptions extends ServerOptions {
  /** Since Node 24.9; the types are those of Node 20. */
  readonly shouldUpgradeCallback: WantsUpgrade;
}

/**
 * Returns HTTP/1.1 server options under which an upgrade offer that `wants` declines, such as `h2c`, is ignored (RFC
 * 9110 §7.8). `takeUpgrades` does the same on Node versions without this option.
 */
export const takesOnly = (wants: WantsUpgrade): UpgradeServerOptions => ({ shouldUpgradeCallback: wants });

/** Calls `take` for the requests that `wants` accepts. `head` holds the bytes that followed the request. */
export function takeUpgrades(
  server: Server,
  wants: WantsUpgrade,
  take: (request: IncomingMessage, socket: Duplex, head: Buffer) => void,
): void {
  server.on('upgrade', (request, socket, head) => {
    if (wants(request)) take(request, socket, head);
    else readAgain(server, request, socket, head);
  });
}

/** Makes Node parse the request again without its upgrade offer, along with its body and any following requests. */
function readAgain(server: Server, request: IncomingMessage, socket: Duplex, head: Buffer): void {
  const { method, url, httpVersion, rawHeaders } = request;
  const lines = [`${method} ${url} HTTP/${httpVersion}`];
  for (let i = 0; i + 1 < rawHeaders.length; i += 2)
    if (!/^upgrade$/i.test(rawHeaders[i] as string)) lines.push(`${rawHeaders[i]}: ${rawHeaders[i + 1]}`);
  socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]));
  server.emit('connection', socket);
}
