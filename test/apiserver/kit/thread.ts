import { EventEmitter } from 'node:events';
import type { Extension } from '../../../apiserver/client/api-client.ts';
import { runGuest } from '../../../apiserver/controllers/thread/guest.ts';
import type { Thread } from '../../../apiserver/controllers/thread/session.ts';
import { nodeRandom } from '../../../io/node/random.ts';
import { machineClock } from '../../../master/process/machine.ts';

/** Runs the controllers' side of the thread protocol on this thread, so that a test can look at it and crash it. */
export function sharedThread(extension: Pick<Extension, 'controllers'>): Thread & { exit(cause?: Error): void } {
  const [host, guest] = [new EventEmitter(), new EventEmitter()];
  const portTo = (own: EventEmitter, other: EventEmitter) => ({
    on: own.on.bind(own),
    postMessage: (batch: unknown) => void setImmediate(() => other.emit('message', structuredClone(batch))),
  });
  const exit = (cause?: Error): void => {
    guest.removeAllListeners();
    host.emit('exit', cause);
  };
  runGuest(portTo(guest, host), { extension, clock: machineClock, random: nodeRandom });
  return { port: portTo(host, guest), exited: new Promise((done) => host.once('exit', done)), terminate: exit, exit };
}
