import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { CancelSignal } from '../base/cancel.ts';
import { RESPONSE_LIMITS } from './limits.ts';

/** A final response, and the connection if the server agreed to an upgrade or answered a CONNECT. */
export interface Received {
  readonly response: IncomingMessage;
  readonly upgraded?: { readonly socket: Duplex; readonly head: Buffer };
}

export interface ReceiveOptions {
  /** Closes the connection at any time until the response has ended or the connection is upgraded. */
  readonly signal?: CancelSignal | undefined;
  /** The limit for connecting, including the TLS handshake. */
  readonly connectTimeoutMs?: number;
}

/** Thrown when a server switches protocols although the request did not ask for it. The message is Go's. */
export class UnaskedUpgrade extends Error {
  override readonly name = 'UnaskedUpgrade';
  constructor({ headers: { upgrade = '' } }: IncomingMessage) {
    super(`backend tried to switch protocol ${JSON.stringify(upgrade.slice(0, 100))} when "" was requested`);
  }
}

/**
 * Waits for the response to a request that was just created, from a server that may misbehave. The status is at least
 * 200 unless the connection is upgraded. The caller reads or destroys the body, which reports any later failure.
 * All requests of one agent must use it. Errors: UnaskedUpgrade, network errors; the connection is then closed.
 */
export function receiveResponse(sent: ClientRequest, options: ReceiveOptions = {}): Promise<Received> {
  const { signal, connectTimeoutMs } = options;
  return new Promise((resolve, reject) => {
    let received: IncomingMessage | undefined;
    let informational = 0;
    const fail = (error: Error): void => {
      reject(error);
      // Node would end a body without a declared length as if it were complete.
      if (received?.complete === false) received.destroy(error);
      if (received === undefined) sent.destroy(error);
    };
    const cancel = (): void => {
      fail(new Error('context canceled'));
      received?.destroy();
    };
    const takeConnection = (response: IncomingMessage, socket: Duplex, head: Buffer): void => {
      // Node has removed its own listener, and an error without one ends the process.
      socket.on('error', () => socket.destroy());
      if (sent.method === 'CONNECT' || sent.hasHeader('upgrade')) resolve({ response, upgraded: { socket, head } });
      else {
        socket.destroy();
        reject(new UnaskedUpgrade(response));
      }
    };
    sent.on('error', fail).on('upgrade', takeConnection).on('connect', takeConnection);
    sent.on('information', () => {
      if (++informational === RESPONSE_LIMITS.informational + 1)
        fail(new Error('too many 1xx informational responses'));
    });
    sent.on('response', (response) => {
      const { statusCode = 0 } = response;
      if (statusCode < 200) return fail(new Error(`malformed HTTP response with status code ${statusCode}`));
      received = response;
      resolve({ response });
    });
    sent.on('socket', (socket) => socket.off('data', closeIdle));
    sent.on('close', () => {
      signal?.removeEventListener('abort', cancel);
      if (received === undefined) reject(new Error('EOF'));
      else sent.socket?.on('data', closeIdle);
    });
    if (connectTimeoutMs !== undefined) limitConnecting(sent, connectTimeoutMs);
    if (signal?.aborted) cancel();
    else signal?.addEventListener('abort', cancel);
  });
}

/** Called for data on an idle connection, which Node would read without end, or take for the next response. */
function closeIdle(this: Duplex): void {
  this.destroy();
}

function limitConnecting(sent: ClientRequest, timeoutMs: number): void {
  if (sent.reusedSocket) return;
  const timer = setTimeout(() => sent.destroy(new Error(`dial tcp ${sent.getHeader('host')}: i/o timeout`)), timeoutMs);
  const stop = (): void => clearTimeout(timer);
  sent.on('socket', (socket) => socket.once(sent.protocol === 'https:' ? 'secureConnect' : 'connect', stop));
  sent.on('close', stop);
}

/** Thrown for a body that exceeds its limit. */
export class BodyTooLarge extends Error {
  override readonly name = 'BodyTooLarge';
  override readonly message = 'the answer is too large';
}

/** Reads a whole body. Errors: BodyTooLarge, network errors; the connection is then closed. */
export async function readBody(body: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer> {
  const bytes = await readBeginning(body, maxBytes + 1);
  if (bytes.length > maxBytes) throw new BodyTooLarge();
  return bytes;
}

/** Reads at most `maxBytes` of a body, and closes the connection if there may be more. Errors: network errors. */
export async function readBeginning(body: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer> {
  // A list of the pieces would cost a hundred times the limit if they arrive byte by byte.
  let bytes = Buffer.alloc(0);
  let sizeBytes = 0;
  for await (const piece of body) {
    if (sizeBytes + piece.length > bytes.length)
      bytes = Buffer.concat([bytes], Math.min(maxBytes, 2 * sizeBytes + piece.length));
    sizeBytes += piece.copy(bytes, sizeBytes);
    if (sizeBytes === maxBytes) break;
  }
  return bytes.subarray(0, sizeBytes);
}
