import type { Server } from 'node:net';
import type { Clock } from '../../io/interfaces.ts';
import { runShortTurns } from '../../io/pacer.ts';

/**
 * Lets a server accept connections quickly while long loops run. Node accepts one connection per turn of the event
 * loop (libuv 1.45 and later), which is only 50 per second if each turn has a slice of 20 ms.
 */
export function acceptInBursts(server: Server, clock: Clock): void {
  let hasAccepted = false;
  let isRunning = false;
  const continues = (): boolean => {
    const result = hasAccepted;
    hasAccepted = false;
    return result;
  };
  server.on('connection', async () => {
    hasAccepted = true;
    if (isRunning) return;
    isRunning = true;
    await runShortTurns(clock, continues);
    isRunning = false;
  });
}
