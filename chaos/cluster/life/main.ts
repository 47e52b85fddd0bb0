/** Plays the life of a seed on real processes. Usage: unshare --net node main.js SEED [PROCEDURE,...] */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { messageOf } from '../../../base/error-message.ts';
import { nodeHost } from '../../../server/host/node.ts';
import { adminAccess } from '../../../server/master/state/admin-api.ts';
import { temporaryFolder } from '../../../test/kit/cluster.ts';
import { createNetwork } from '../../../test/kit/hosts.ts';
import { type HttpCall, TlsTransport, type Transport } from '../../kubernetes/transport.ts';
import { apiUrlOf, type Lab } from '../../life/lab.ts';
import { playLife, sizeOf } from '../../life/story.ts';
import { Journal } from '../journal.ts';
import { ProcessBox } from './box.ts';

const seed = Number(process.argv[2]);
if (!Number.isInteger(seed)) throw new Error('the argument must be a seed');
const journal = new Journal((line) => process.stdout.write(`${line}\n`));
const note = (line: string): void => journal.print(line);
const network = await createNetwork(sizeOf(seed) + 2, { includesSelf: true });
const folder = await temporaryFolder();
const keyFile = join(folder.path, 'backup.key');
writeFileSync(keyFile, 'ab'.repeat(32));
const archiveUrl = pathToFileURL(join(folder.path, 'archive')).href;
const boxes = network.hosts.map((host, i) => new ProcessBox(host, `m${i + 1}`, { folder: folder.path, keyFile, note }));

/** Rotations replace the administrator's certificate, so each call reads it from its master. */
async function call<T>({ url }: HttpCall, send: (transport: Transport) => Promise<T>) {
  try {
    const box = boxes.find((each) => url.startsWith(apiUrlOf(each)) && !each.history.isReplaced);
    if (box === undefined) throw new Error('its cluster was replaced');
    const transport = new TlsTransport(adminAccess(box.paths));
    return await send(transport).finally(() => transport.close());
  } catch (error) {
    return { type: 'failed', wasSent: false, why: messageOf(error) } as const;
  }
}

const violation = await new Promise<string | undefined>((fail) => {
  const { clock, send, connect } = nodeHost;
  const lab: Lab = {
    clock,
    send,
    connect,
    boxes,
    note,
    fail,
    archiveUrl,
    faults: {},
    transport: {
      exchange: (request) => call(request, (transport) => transport.exchange(request)),
      lines: (request, onLine) => call(request, (transport) => transport.lines(request, onLine)),
      close: () => undefined,
    },
    heal: () => undefined,
    skip: (durationMs) => pause(durationMs),
  };
  playLife(lab, seed, process.argv[3]?.split(',')).then(
    () => fail(undefined),
    (error: Error) => fail(`the run broke: ${error.stack}`),
  );
});
note(violation ?? 'the life ends healthy');
await Promise.all(boxes.map((box) => box.powerOff()));
await network.close();
await folder.remove();
process.exit(violation === undefined ? 0 : 1);
