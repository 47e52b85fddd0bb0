import { nextChunk } from '../../../net/spdy/frames.ts';
import { ApiError, badRequest, internalError } from '../../errors.ts';
import type { Destination } from '../../registry/subresource.ts';
import { beginningOf, sendOn } from '../forward.ts';
import type { Reply } from '../reply.ts';
import type { ResourceCall } from '../resource-call.ts';
import { notUpgraded } from '../tunnel.ts';
import { bridge, type Upgraded } from './bridge.ts';
import { failedCommand, relayCommand, streamsOf, V4, V5 } from './command.ts';
import { handshakeKey, protocolsOf } from './handshake.ts';

const SPDY = 'SPDY/3.1';
const VERSION_HEADER = 'x-stream-protocol-version';

/**
 * Serves the WebSocket protocols that container runtimes lack, over SPDY to the kubelet. Returns undefined for any
 * other request. Errors: ApiError. Source: apiserver util/proxy streamtranslator and streamtunnel.
 */
export function translate(
  call: ResourceCall,
  kubelet: Destination,
  query: URLSearchParams,
): Promise<Reply> | undefined {
  const offered = protocolsOf(call.headers)?.names ?? [];
  if (call.subresource?.name !== 'portforward') return offered.includes(V5) ? command(call, kubelet, query) : undefined;
  const inner = offered.flatMap((name) => /^SPDY\/3\.1\+(.*\.k8s\.io)$/.exec(name)?.[1] ?? []);
  return inner.length > 0 ? forwardPorts(call, kubelet, inner) : undefined;
}

async function command(call: ResourceCall, kubelet: Destination, query: URLSearchParams): Promise<Reply> {
  const handshake = { key: keyOf(call), protocol: V5, clock: call.deps.clock };
  try {
    const { response, upgraded } = await dial(call, kubelet, [V5, V4]);
    if (upgraded === undefined)
      throw internalError(`unable to upgrade connection: ${(await beginningOf(response)).trim()}`);
    return bridge(handshake, () => relayCommand(upgraded, streamsOf(query)), upgraded.socket);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // Browsers and most libraries do not show the body of a rejected handshake.
    return bridge(handshake, () => failedCommand(error));
  }
}

/** The client speaks SPDY itself, inside binary messages. */
async function forwardPorts(call: ResourceCall, kubelet: Destination, versions: readonly string[]): Promise<Reply> {
  const key = keyOf(call);
  const { response, upgraded } = await dial(call, kubelet, versions);
  if (upgraded === undefined) return notUpgraded(response);
  const { socket } = upgraded;
  const version = versions.find((one) => one === response.headers[VERSION_HEADER]);
  const receive = async (piece: Buffer): Promise<void> => {
    if (socket.writable) await new Promise((resolve) => socket.write(piece, resolve));
  };
  return bridge(
    { key, protocol: version && `${SPDY}+${version}`, clock: call.deps.clock },
    () => ({ receive, messages: chunksOf(upgraded) }),
    socket,
  );
}

async function* chunksOf({ socket, head }: Upgraded): AsyncGenerator<Buffer> {
  for (let chunk: Buffer | undefined = head; chunk !== undefined; chunk = await nextChunk(socket))
    if (chunk.length > 0) yield chunk;
}

function keyOf({ headers }: ResourceCall): string {
  const key = handshakeKey(headers, { token: undefined, names: [] });
  if (key === undefined) throw badRequest('the request for a WebSocket is malformed');
  return key;
}

const dial = (call: ResourceCall, kubelet: Destination, versions: readonly string[]): ReturnType<typeof sendOn> =>
  sendOn({ ...call, method: 'POST' }, kubelet, {
    connection: 'Upgrade',
    upgrade: SPDY,
    [VERSION_HEADER]: [...versions],
  });
