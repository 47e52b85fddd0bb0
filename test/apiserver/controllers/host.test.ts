import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Access } from '../../../apiserver/controller-runner/local-client.ts';
import type { FeedServices } from '../../../apiserver/controller-runner/process/feeds.ts';
import { ControllerHost } from '../../../apiserver/controller-runner/process/host.ts';
import { GUEST_LIMITS } from '../../../apiserver/controller-runner/process/limits.ts';
import type { Exit, GuestBatch } from '../../../apiserver/controller-runner/process/protocol.ts';
import type { GuestProcess } from '../../../apiserver/controller-runner/process/session.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const { checkMs, silentChecks, firstRetrialMs, stableMs, suspicionMs } = GUEST_LIMITS;
const task = { controller: 'scheduler', key: 'ns/a', resource: { group: '', version: 'v1', plural: 'pods' } };
const SKIPPED = [{ controller: 'scheduler', object: 'pods ns/a' }];

/** Starts a host for a cluster of one Pod, with guests that only acknowledge batches. */
function startHost(t: TestContext) {
  const clock = new ManualClock(0);
  const pod: object = { spec: {}, status: {} };
  const state = { pod, isHung: false, stepDowns: 0, exit: (_: Exit): void => undefined };
  const spawn = (): GuestProcess => {
    let receive = (_: GuestBatch): void => undefined;
    return {
      port: {
        send: () => state.isHung || receive({ messages: [], acknowledged: 1 }),
        listen: (listener) => {
          receive = listener;
        },
      },
      exited: new Promise((resolve) => {
        state.exit = resolve;
      }),
      terminate: () => state.exit({ reason: 'killed', isExternal: true, task }),
    };
  };
  const services = {
    clock,
    catalog: { all: () => [], onChange: () => () => undefined, lookup: () => ({ ...task.resource, builtIn: true }) },
    registry: { cache: () => ({ get: () => ({ object: () => state.pod }) }) },
    events: { record() {} },
  };
  const host = new ControllerHost(
    { spawn },
    {
      access: { services, client: { credentials: {} } } as unknown as Access,
      feeds: services as unknown as FeedServices,
      logger: { info() {}, warn() {}, error() {} },
      onFailing: () => state.stepDowns++,
    },
  );
  t.after(() => host.close());
  const fail = async (times: number, exit: Exit): Promise<void> => {
    for (let i = 0; i < times; i++) {
      state.exit(exit);
      await clock.advance(checkMs);
    }
  };
  return { host, clock, state, fail };
}

test('an object that was in progress during two kills is tried again', async (t) => {
  const { host, clock, fail } = startHost(t);
  await fail(2, { reason: 'killed', isExternal: true, task });
  assert.deepEqual(host.failures?.skipped, SKIPPED);
  await clock.advance(firstRetrialMs);
  assert.deepEqual(host.failures?.skipped, []);
});

test('an object on which the process hangs twice is skipped until more than its status changes', async (t) => {
  const { host, clock, state } = startHost(t);
  state.isHung = true;
  while ((host.failures?.restarts ?? 0) < 2 && clock.nowMs() < 3 * silentChecks * checkMs) await clock.advance(50);
  state.isHung = false;
  state.pod = { spec: {}, status: { phase: 'Pending' } };
  await clock.advance(2 * suspicionMs);
  assert.deepEqual([host.failures?.skipped, host.failures?.lastFailure], [SKIPPED, 'it stopped responding']);
  state.pod = { spec: { priority: 1 }, status: {} };
  await clock.advance(checkMs);
  assert.deepEqual([host.failures?.skipped, state.stepDowns], [[], 0]);
});

test('an object without a status is skipped until any write, because its summary omits the values', async (t) => {
  const { host, clock, state, fail } = startHost(t);
  state.pod = { metadata: { resourceVersion: '1' } };
  await fail(2, { reason: 'crashed', task });
  assert.deepEqual(host.failures?.skipped, SKIPPED);
  state.pod = { metadata: { resourceVersion: '2' } };
  await clock.advance(checkMs);
  assert.deepEqual(host.failures?.skipped, []);
});

test('a server steps down from the third failure in a row, until its process is stable', async (t) => {
  const { host, clock, state, fail } = startHost(t);
  await fail(4, { reason: 'crashed' });
  assert.deepEqual([host.isFailing, state.stepDowns], [true, 2]);
  await clock.advance(stableMs + 2 * checkMs);
  assert.equal(host.isFailing, false);
});
