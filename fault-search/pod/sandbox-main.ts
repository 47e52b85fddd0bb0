// The process that holds a replica's namespaces. A socket stays in the network namespace in which it was created, so
// this process only creates sockets and passes them to its parent. It exits when the parent disconnects.
import { connect, createServer } from 'node:net';
import type { SocketOrder } from './sandbox.ts';

process.on('message', ({ id, type, host, port }: SocketOrder) => {
  const fail = (): void => void process.send?.(id);
  if (type === 'listen') {
    const server = createServer().on('error', fail);
    server.listen(port, host, () => process.send?.(id, server, {}, () => server.close()));
  } else {
    const socket = connect(port, host, () => process.send?.(id, socket)).on('error', fail);
  }
});
process.send?.(0);
