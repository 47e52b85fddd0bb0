import { nodeDisk } from '../../io/node/disk.ts';

/** A process that locks a directory until it is killed; it prints `locked`, or the reason for its failure. */
const said = await nodeDisk.lock(process.argv[2] ?? '').then(
  () => 'locked',
  (error: unknown) => (error instanceof Error ? error.message : String(error)),
);
if (process.send === undefined) process.stdout.write(`${said}\n`);
else process.send(said, () => said !== 'locked' && process.disconnect());
if (said === 'locked') setInterval(() => undefined, 60_000);
