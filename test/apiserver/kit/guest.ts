import { EventEmitter } from 'node:events';
import type { Extension } from '../../../apiserver/controller-api/api-client.ts';
import { runGuest } from '../../../apiserver/controller-runner/process/guest.ts';
import type { Exit } from '../../../apiserver/controller-runner/process/protocol.ts';
import type { GuestProcess } from '../../../apiserver/controller-runner/process/session.ts';
import { nodeRandom } from '../../../io/node/random.ts';
import { machineClock } from '../../../server/process/machine.ts';

/** Runs the guest's side of the protocol in this process, so that a test can look at it and crash it. */
export function startLocalGuest(
  extension: Pick<Extension, 'controllers'>,
): GuestProcess & { exit(cause?: Exit): void } {
  const [host, guest] = [new EventEmitter(), new EventEmitter()];
  const portTo = (own: EventEmitter, other: EventEmitter) => ({
    listen: <T>(listener: (batch: T) => void) => void own.on('message', listener),
    send: (batch: unknown) => void setImmediate(() => other.emit('message', batch)),
  });
  const exit = (cause?: Exit): void => {
    guest.removeAllListeners();
    host.emit('exit', cause);
  };
  runGuest(portTo(guest, host), {
    extension,
    clock: machineClock,
    random: nodeRandom,
    tracer: { trace: (_, run) => run(), stop() {} },
  });
  return { port: portTo(host, guest), exited: new Promise((done) => host.once('exit', done)), terminate: exit, exit };
}
