import type { Socket } from 'node:net';
import type { Inlet } from '../accounts/inlet.ts';
import { HTTP_LIMITS } from './limits.ts';

/**
 * Makes the input of an HTTP/1.1 connection wait for turns, unless it is short. Node parses all that has arrived at once,
 * and one read can hold thousands of pipelined requests. Call it after the HTTP server has taken the socket.
 */
export function readInTurns(socket: Socket, inlet: Pick<Inlet, 'admit'>): void {
  const push = socket.push.bind(socket);
  /** The socket reads no more until a chunk is pushed, so this holds one read. null ends the input. */
  const held: (Buffer | null)[] = [];
  const release = (): void => {
    for (const chunk of held.splice(0)) if (!socket.destroyed) push(chunk);
  };
  socket.push = (chunk: Buffer | null): boolean => {
    if (held.length === 0 && (chunk?.length ?? 0) <= HTTP_LIMITS.immediateInputBytes) return push(chunk);
    if (held.push(chunk) === 1) void inlet.admit(chunk?.length ?? 0).then(release);
    return false;
  };
  // A listener makes Node's parser read from the stream instead of the socket's handle.
  const ignore = (): void => undefined;
  socket.on('data', ignore).off('data', ignore);
}
