import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { unescape as decodeLossy } from 'node:querystring';
import { messageOf } from '../base/error-message.ts';
import { hostOf } from '../net/proxy.ts';
import { KUBE_CLIENT_LIMITS } from './limits.ts';

const VERSION = 5;
const CONNECT = 1;
const METHOD = { none: 0, password: 2 } as const;
const ADDRESS = { ipv4: 1, name: 3 } as const;

/** Connects through a SOCKS5 proxy, which resolves the host. Errors: Error. Source: RFC 1928, RFC 1929. */
export async function openSocksTunnel(proxy: URL, { host, port }: { host: string; port: number }): Promise<Socket> {
  const socket = connect({ host: hostOf(proxy), port: Number(proxy.port || 1080) });
  const timer = setTimeout(() => socket.destroy(new Error('i/o timeout')), KUBE_CLIENT_LIMITS.tunnelMs);
  const onEnd = (): void => void socket.destroy(new Error('the proxy closed the connection'));
  socket.on('end', onEnd).on('error', () => undefined);
  const ask = (bytes: readonly number[], length: number): Promise<readonly number[]> => {
    socket.write(Uint8Array.from(bytes));
    return readBytes(socket, length);
  };
  try {
    const methods = proxy.username === '' ? [METHOD.none] : [METHOD.none, METHOD.password];
    const [version, method] = await ask([VERSION, methods.length, ...methods], 2);
    if (version !== VERSION) throw new Error('it is not a SOCKS5 proxy');
    const login = [1, ...withLength(decodeLossy(proxy.username)), ...withLength(decodeLossy(proxy.password))];
    const isAdmitted = method === METHOD.none || (method === METHOD.password && (await ask(login, 2))[1] === 0);
    if (!isAdmitted) throw new Error('authentication failed');
    const request = [VERSION, CONNECT, 0, ADDRESS.name, ...withLength(host), port >> 8, port & 0xff];
    const [, reply, , type, first = 0] = await ask(request, 5);
    if (reply !== 0) throw new Error(`the proxy cannot reach ${host} (reply ${reply})`);
    // The rest of the proxy's own address, and its port.
    await readBytes(socket, (type === ADDRESS.name ? first : type === ADDRESS.ipv4 ? 3 : 15) + 2);
    return socket.off('end', onEnd);
  } catch (error) {
    socket.destroy();
    throw new Error(`socks connect ${proxy.host}: ${messageOf(error)}`);
  } finally {
    clearTimeout(timer);
  }
}

const withLength = (text: string): readonly number[] => [Buffer.byteLength(text), ...Buffer.from(text)];

async function readBytes(socket: Socket, length: number): Promise<readonly number[]> {
  const bytes: number[] = [];
  while (bytes.length < length) {
    if (socket.errored !== null) throw socket.errored;
    const next = socket.read(1) as Buffer | null;
    if (next === null) await once(socket, 'readable');
    else bytes.push(...next);
  }
  return bytes;
}
