import { setTimeout as pause } from 'node:timers/promises';
import { createFailure } from '../../config/usage-error.ts';
import { controlCluster } from '../../embed/control/cluster.ts';
import { serveMethods } from '../../embed/control/server.ts';
import { untilOrphaned } from '../../io/node/parent.ts';

/** Leaves time for a start in progress, which a stop waits for. */
const STOP_MS = 90_000;

/** Serves the control interface until the test is gone, and then stops the cluster. Errors: a timeout of that. */
export async function runTestCluster(): Promise<void> {
  // A killed test no longer reads the output.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const testIsGone = untilTestIsGone();
  const cluster = controlCluster();
  const server = await serveMethods(cluster.methods);
  process.stdout.write(`${JSON.stringify(server.address)}\n`);
  await testIsGone;
  server.close();
  const isLate = await Promise.race([cluster.stop(), pause(STOP_MS, true)]);
  if (isLate) throw createFailure(`the cluster has not stopped after ${STOP_MS / 1000} s`);
}

function untilTestIsGone(): Promise<unknown> {
  return new Promise((resolve) => {
    for (const event of ['data', 'end', 'error']) process.stdin.on(event, resolve);
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, resolve);
    // A process that the test has forked keeps the input open.
    void untilOrphaned().then(resolve);
  });
}
