import type { Port } from '../../apiserver/controller-runner/process/protocol.ts';
import type { MemoryMonitor, MemoryUsage } from '../process/memory-monitor.ts';

/** One end of Node's IPC channel. */
interface Channel {
  send?(message: object, callback: () => void): unknown;
  on(event: 'message', listener: (message: unknown) => void): unknown;
}

/** Returns a port on which each batch also carries the sender's memory usage. */
export function openPort<In, Out>(channel: Channel, memory: MemoryMonitor): Port<In, Out> {
  return {
    // A send fails only when the other process has exited, which has its own event.
    send: (batch) => channel.send?.([batch, memory.measure()], () => undefined),
    listen: (listener) =>
      channel.on('message', (message) => {
        const [batch, usage] = message as [In, MemoryUsage];
        memory.other = usage;
        listener(batch);
      }),
  };
}
