import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Connection } from '../../io/interfaces.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeNetwork } from '../../io/node/network.ts';
import { hasExited, waitForExit } from '../../io/process-exit.ts';

const IO = { network: nodeNetwork, clock: nodeClock };
const TIMEOUT = { timeout: 20_000 };

test('only a port that refuses connections counts as an exit', TIMEOUT, async () => {
  const holding = await nodeNetwork.listen('127.0.0.1:0', () => undefined);
  const resetting = await nodeNetwork.listen('127.0.0.1:0', (connection) => connection.close());
  assert.equal(await hasExited(IO, holding.address), false);
  assert.equal(await hasExited(IO, resetting.address), false);
  await Promise.all([holding.close(), resetting.close()]);
  assert.equal(await hasExited(IO, holding.address), true);
});

test('an exit is reported only for a process that was reached before', TIMEOUT, async () => {
  let onAccepted = (_: Connection): void => undefined;
  const accepted = new Promise<Connection>((resolve) => {
    onAccepted = resolve;
  });
  const listener = await nodeNetwork.listen('127.0.0.1:0', (connection) => onAccepted(connection));
  const exited = waitForExit(IO, listener.address, new AbortController().signal);
  await accepted;
  await listener.close();
  assert.equal(await exited, true);
  assert.equal(await waitForExit(IO, listener.address, new AbortController().signal), false);
});

test('an aborted wait closes its connection', TIMEOUT, async () => {
  const stop = new AbortController();
  let onClosed = (): void => undefined;
  const closed = new Promise<void>((resolve) => {
    onClosed = resolve;
  });
  const listener = await nodeNetwork.listen('127.0.0.1:0', (connection) => {
    connection.onData(() => undefined);
    connection.onClose(onClosed);
    stop.abort();
  });
  assert.equal(await waitForExit(IO, listener.address, stop.signal), false);
  await closed;
  await listener.close();
});
