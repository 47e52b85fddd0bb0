import { connect, type Socket } from 'node:net';

/** Connects to a port of this machine. Returns undefined if nothing listens there. */
export function dialLocal(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(socket)).on('error', () => resolve(undefined));
  });
}

/** Carries bytes in both directions until either socket closes. */
export function splice(a: Socket, b: Socket): void {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    from.on('error', () => to.destroy()).on('close', () => to.destroySoon());
    from.setNoDelay().pipe(to);
    if (from.destroyed) to.destroy();
  }
}
