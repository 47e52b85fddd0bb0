import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { internalError } from '../errors.ts';
import type { Destination } from '../registry/subresource.ts';
import { passedOn, sendOn } from './forward.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { Reply } from './reply.ts';
import type { ResourceCall } from './resource-call.ts';

/**
 * Connects a client that requested an upgrade (SPDY, WebSocket) to the target server: a kubelet for `exec`, or a
 * workload for `proxy`. The bytes are not inspected. An error response from the target is passed on. Source:
 * apimachinery util/proxy tryUpgrade.
 */
export async function tunnel(call: ResourceCall, destination: Destination): Promise<Reply> {
  const answer = await sendOn(call, destination, upgradeHeaders(call.headers));
  return answer.upgraded === undefined ? notUpgraded(answer.response) : joined(answer.response, answer.upgraded);
}

/** Passes on the error with which a server rejected an upgrade. Errors: ApiError 500 for any other response. */
export function notUpgraded(response: IncomingMessage): Reply {
  const { statusCode = 0 } = response;
  if (statusCode >= 400) return passedOn(response);
  // A client that followed a node's redirect would run its command in a Pod of that node's choice.
  response.destroy();
  throw internalError(`invalid upgrade response: status code ${statusCode}`);
}

/** Returns the response for an accepted upgrade, after which the client talks to the other server directly. */
export function joined(
  response: IncomingMessage,
  { socket, head }: { readonly socket: Duplex; readonly head: Buffer },
): Reply {
  return {
    type: 'tunnel',
    status: 101,
    headers: {},
    open: (client, early) => {
      client.write(headOf(response));
      if (head.length > 0) client.write(head);
      if (early.length > 0) socket.write(early);
      return join(client, socket);
    },
  };
}

/** Returns the headers that both ends must agree on. */
export function upgradeHeaders(headers: IncomingHttpHeaders): OutgoingHttpHeaders {
  const passed: OutgoingHttpHeaders = { connection: 'Upgrade', upgrade: headers.upgrade };
  for (const [name, value] of Object.entries(headers)) {
    if (name.startsWith('sec-websocket-')) passed[name] = value;
    // Clients send a header for each version that they support.
    if (name === 'x-stream-protocol-version') passed[name] = String(value).split(/,\s*/);
  }
  return passed;
}

function headOf({ rawHeaders, statusMessage }: IncomingMessage): Buffer {
  const lines = [`HTTP/1.1 101 ${statusMessage}`];
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) lines.push(`${rawHeaders[i]}: ${rawHeaders[i + 1]}`);
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1');
}

/**
 * Resolves when both are closed. Back-pressure applies in both directions, and data that one side sent before it closed
 * is still delivered.
 */
async function join(client: Duplex, server: Duplex): Promise<void> {
  await Promise.all([
    // The client closes first. Closing a socket whose peer still sends (pings) resets it and discards unsent data.
    relay(server, client, () => undefined),
    relay(client, server, () => server.destroy()),
  ]);
}

/** Copies `from` to `to` and resolves when `from` has closed. `onFlushed` is called once `to` has sent the rest. */
function relay(from: Duplex, to: Duplex, onFlushed: () => void): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      to.unpipe(from).resume();
      if (to instanceof Socket) to.setTimeout(HANDLER_LIMITS.tunnelFlushIdleMs, () => to.destroy());
      to.end(onFlushed);
      resolve();
    };
    from.on('error', () => from.destroy());
    if (from.closed) queueMicrotask(finish);
    else from.once('close', finish).pipe(to);
  });
}
