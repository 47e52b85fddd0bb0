import { nodeDisk } from '../../../io/node/disk.ts';
import { openRocksBackend } from '../../../storage/backend/rocks.ts';
import { put } from './suite.ts';

/** A process that writes numbered batches, syncs some, and reports those to its parent, until it is killed. */
const [path = '', from = '1'] = process.argv.slice(2);
const backend = await openRocksBackend(nodeDisk, path);
for (let n = Number(from); ; n++) {
  const sync = n % 10 === 0;
  await backend.write([put('revision', String(n), 'x'.repeat(500)), put('meta', 'n', String(n))], { sync });
  if (sync) process.send?.(n);
}
