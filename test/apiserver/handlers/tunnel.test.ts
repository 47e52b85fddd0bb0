import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import { it } from 'node:test';
import { joined } from '../../../apiserver/handlers/tunnel.ts';

/** One end of a connection. It takes no data until `resume` is called. */
function endpoint(): { readonly stream: Duplex; readonly received: () => string; readonly resume: () => void } {
  let received = '';
  const gate = new EventEmitter();
  const resumed = once(gate, 'open');
  const stream = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      void resumed.then(() => {
        received += chunk;
        done();
      });
    },
  });
  return { stream, received: () => received, resume: () => gate.emit('open') };
}

for (const closing of ['server', 'client'] as const) {
  it(`a tunnel delivers the data that the ${closing} sent before it closed, however slow the other side is`, async () => {
    const ends = { client: endpoint(), server: endpoint() };
    const [from, to] = [ends[closing], ends[closing === 'server' ? 'client' : 'server']];
    const response = { rawHeaders: [], statusMessage: 'Switching Protocols' } as unknown as IncomingMessage;
    const reply = joined(response, { socket: ends.server.stream, head: Buffer.alloc(0) });
    assert.equal(reply.type, 'tunnel');
    const done = reply.open(ends.client.stream, Buffer.alloc(0));
    from.resume();
    for (const data of ['first ', 'second ', 'tail', null]) from.stream.push(data);
    await once(from.stream, 'end');
    await once(from.stream.destroy(), 'close');
    to.resume();
    await once(to.stream, 'finish');
    assert.match(to.received(), /first second tail$/);
    to.stream.push(null);
    await done;
  });
}
