import { runMemberCommand } from '../../../cli/commands/member.ts';
import { nodeClock } from '../../../io/node/clock.ts';
import { nodeDisk } from '../../../io/node/disk.ts';
import { rocksStore } from '../../../storage/backend/rocks.ts';
import { FaultyDisk } from './faulty-disk.ts';
import type { IoOrders } from './orders.ts';
import { SkewedClock } from './skewed-clock.ts';

/**
 * `keelson member` with a disk and a clock that the harness controls. It is a separate composition root, which no
 * shipped code refers to.
 */
const disk = new FaultyDisk(nodeDisk);
const clock = new SkewedClock(nodeClock);
process.on('message', (orders: IoOrders) => {
  if (orders.disk !== undefined) disk.faults = orders.disk;
  if (orders.clock !== undefined) clock.faults = orders.clock;
});
const io = { disk, clock, backends: rocksStore(disk) };
process.exit(await runMemberCommand('member', process.argv.slice(3), io));
