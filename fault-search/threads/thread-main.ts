// The entry point of a thread that `thread.ts` starts. It makes runs, and leaves all decisions to the search.
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/error-message.ts';
import { CannotTest } from '../finding.ts';
import { type Reference, referenceOf } from '../reference.ts';
import type { Settings } from '../settings.ts';
import { runTrial } from '../trial/run.ts';
import type { TrialOrder, TrialPlan } from '../trial/types.ts';
import type { Request, ThreadEvent, ThreadSettings } from './messages.ts';

const send = (event: ThreadEvent): void => parentPort?.postMessage(event);

const { deploy, ...plain } = workerData as ThreadSettings;
const settings: Settings = {
  ...plain,
  ...(deploy && { deploy: { isolation: deploy.isolation, release: async () => deploy.release } }),
  note: (text) => send({ type: 'note', text }),
};

interface OpenRun {
  readonly cancel: AbortController;
  resume?: (goesOn: boolean) => void;
}

const runs = new Map<number, OpenRun>();
let reference: Reference | undefined;

parentPort?.on('message', (request: Request) => {
  switch (request.type) {
    case 'reference':
      reference = referenceOf(request.runs, request.ignore);
      return;
    case 'run':
      return void run(request.id, request.order);
    case 'wait':
      return runs.get(request.id)?.resume?.(request.goesOn);
    case 'cancel':
      return runs.get(request.id)?.cancel.abort();
  }
});
send({ type: 'ready' });

async function run(id: number, order: TrialOrder): Promise<void> {
  assert(reference !== undefined, 'a thread gets the reference before its first run');
  const open: OpenRun = { cancel: new AbortController() };
  const plan: TrialPlan = {
    ...order,
    reference: () => reference,
    onDivergence: (result) =>
      new Promise((resolve) => {
        open.resume = resolve;
        send({ type: 'diverged', id, result });
      }),
    onConvergence: (repair) => send({ type: 'converged', id, repair }),
    onIdle: (isIdle) => send({ type: 'idle', id, isIdle }),
  };
  runs.set(id, open);
  try {
    const result = await runTrial({ ...settings, ignore: reference.ignore }, plan, open.cancel.signal);
    send({ type: 'ended', id, result });
  } catch (error) {
    const output = error instanceof CannotTest ? error.output : undefined;
    send({ type: 'failed', id, message: messageOf(error), output });
  } finally {
    runs.delete(id);
  }
}
