import type { Socket } from 'node:net';

/** Bare members only count: every entry takes the same number of bytes, and every acknowledgement one. */
const ZEROS = Buffer.alloc(1024 * 1024);

export function sendUnits(socket: Socket, unitBytes: number, count: number): void {
  for (let left = unitBytes * count; left > 0; left -= ZEROS.length)
    socket.write(ZEROS.subarray(0, Math.min(left, ZEROS.length)));
}

/** Calls `use` with the number of complete units received. */
export function onUnits(socket: Socket, unitBytes: number, use: (count: number) => void): void {
  let have = 0;
  socket.on('data', (chunk: Buffer) => {
    have += chunk.length;
    const count = Math.floor(have / unitBytes);
    have -= count * unitBytes;
    if (count > 0) use(count);
  });
}
