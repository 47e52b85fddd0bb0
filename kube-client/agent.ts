import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, checkServerIdentity, connect, createSecureContext } from 'node:tls';
import { openTunnel } from '../net/proxy.ts';
import { trustOptions } from '../net/trust.ts';
import type { Access } from './access.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';
import { openSocksTunnel } from './socks.ts';

/** Returns a pool of connections. Errors: Error for an unusable certificate or key. */
export function createAgent(access: Access, options: { isTls: boolean; maxSockets: number | undefined }): HttpAgent {
  const pool = { keepAlive: true, maxSockets: options.maxSockets };
  const tls = options.isTls ? tlsOptionsOf(access) : undefined;
  // A resumed session would skip the check of the server's identity.
  const agent = tls === undefined ? new HttpAgent(pool) : new HttpsAgent({ ...pool, ...tls, maxCachedSessions: 0 });
  const { proxy } = access;
  if (proxy === undefined) return agent;
  const createConnection = (
    { host, port, servername }: { readonly host: string; readonly port: number; readonly servername: string },
    done: (error: unknown, socket?: Duplex) => void,
  ): void => {
    const tunnel =
      proxy.protocol === 'socks5:'
        ? openSocksTunnel(proxy, { host, port })
        : openTunnel(proxy, `${isIP(host) === 6 ? `[${host}]` : host}:${port}`, KUBE_CLIENT_LIMITS.tunnelMs);
    tunnel
      .then((socket) => (tls === undefined ? socket : connect({ servername, ...tls, host, socket })))
      .then((socket) => done(null, socket), done);
  };
  return Object.assign(agent, { createConnection });
}

/** Closes the idle connections of a pool now, and the others after their requests. */
export function retireAgent(agent: HttpAgent): void {
  agent.maxFreeSockets = 0;
  for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
}

function tlsOptionsOf(access: Access): ConnectionOptions {
  const { ca, cert, key, serverName, isInsecure = false } = access;
  return {
    secureContext: createSecureContext({ ...(isInsecure ? { ca: [] } : trustOptions(ca)), cert, key }),
    ...(serverName !== undefined && { servername: isIP(serverName) === 0 ? serverName : '' }),
    // Explicit, because NODE_TLS_REJECT_UNAUTHORIZED changes the default.
    rejectUnauthorized: !isInsecure,
    checkServerIdentity:
      access.checkServerIdentity ?? ((host, found) => checkServerIdentity(serverName ?? host, found)),
  };
}
