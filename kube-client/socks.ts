import type { Socket } from 'node:net';
import { unescape as decodeLossy } from 'node:querystring';
import { messageOf } from '../base/error-message.ts';
import { hostOf } from '../net/proxy.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';

/** Connects through a SOCKS5 proxy, which resolves the host. Errors: Error. */
export async function openSocksTunnel(proxy: URL, destination: { host: string; port: number }): Promise<Socket> {
  const { SocksClient } = await import('socks');
  try {
    const { socket } = await SocksClient.createConnection({
      command: 'connect',
      destination,
      proxy: {
        type: 5,
        host: hostOf(proxy),
        port: Number(proxy.port || 1080),
        userId: decodeLossy(proxy.username),
        password: decodeLossy(proxy.password),
      },
      timeout: KUBE_CLIENT_LIMITS.tunnelMs,
    });
    return socket;
  } catch (error) {
    // The library's error has the proxy's password among its fields, so it must not become the cause.
    throw new Error(`socks connect ${proxy.host}: ${messageOf(error)}`);
  }
}
