/**
 * Detects that a process on another machine has exited: its connections close, and its port refuses new ones. A frozen
 * process or an unreachable machine gives no such evidence. A firewall can fake it, so use it only to shorten a wait.
 */
import { type Clock, type Connection, type Network, NetworkError } from './interfaces.ts';
import { IO_LIMITS } from './limits.ts';
import { sleep } from './timers.ts';

interface Io {
  readonly network: Network;
  readonly clock: Clock;
}

/** Reports whether the process at `address` has exited. Call it when a connection to the process has just closed. */
export async function hasExited(io: Io, address: string): Promise<boolean> {
  // The kernel closes the sockets of a dying process one by one, so its listener may still accept and then reset.
  for (let attempt = 0; attempt < IO_LIMITS.exitProbes; attempt++) {
    const probe = await connect(io, address);
    if (probe instanceof NetworkError) {
      if (probe.code !== 'IO') return probe.code === 'REFUSED';
    } else if (await staysOpen(io, probe)) return false;
  }
  return false;
}

/**
 * Keeps an idle connection to `address` and resolves with true when the process there exits. Resolves with false when
 * `signal` aborts, or when the process cannot be reached or keeps closing the connection at once.
 */
export async function waitForExit(io: Io, address: string, signal: AbortSignal): Promise<boolean> {
  while (!signal.aborted) {
    const connection = await connect(io, address);
    if (connection instanceof NetworkError) return false;
    const openedMs = io.clock.nowMs();
    await untilClosed(connection, signal);
    if (signal.aborted) return false;
    if (await hasExited(io, address)) return !signal.aborted;
    if (io.clock.nowMs() - openedMs < IO_LIMITS.exitProbeTimeoutMs) return false;
  }
  return false;
}

async function connect({ network }: Io, address: string): Promise<Connection | NetworkError> {
  try {
    return await network.connect(address, { timeoutMs: IO_LIMITS.exitProbeTimeoutMs });
  } catch (error) {
    return error instanceof NetworkError ? error : new NetworkError('IO', address, String(error));
  }
}

async function staysOpen({ clock }: Io, connection: Connection): Promise<boolean> {
  const over = new AbortController();
  const isOpen = await Promise.race([
    untilClosed(connection, over.signal).then(() => false),
    sleep(clock, IO_LIMITS.exitProbeHoldMs, over.signal).then(() => true),
  ]);
  over.abort();
  return isOpen;
}

/** Closes the connection when `signal` aborts. */
function untilClosed(connection: Connection, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      signal.removeEventListener('abort', end);
      connection.close();
      resolve();
    };
    signal.addEventListener('abort', end);
    connection.onClose(end);
    // A socket that is not read does not notice that its peer has closed.
    connection.onData(() => undefined);
    if (signal.aborted) end();
  });
}
