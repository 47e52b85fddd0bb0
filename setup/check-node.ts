import { messageOf } from '../base/error-message.ts';
import { printableProse } from '../base/printable.ts';
import { StatusError } from '../kube-client/status-error.ts';
import type { CheckApi } from '../server/check/api.ts';
import { checkFromNode } from '../server/check/from-node.ts';
import { CHECK_LIMITS } from '../server/check/limits.ts';
import { defaultImage } from '../server/check/manifests.ts';
import type { Report } from '../server/check/model.ts';
import { runCheck } from '../server/check/run.ts';
import { formatFailures, formatOutline } from '../server/check/text.ts';
import { nodeHost } from '../server/host/node.ts';
import { pending, waitFor } from '../server/host/wait.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { Choices, Print } from './model.ts';

const WORKER_NOTE = 'these calls came from the machine, so a firewall may still block its Pods';

type Machine = Pick<Choices, 'name' | 'role'>;

/** Checks this machine's node, prints the results, and reports whether no step has failed. Errors: ExitError. */
export async function checkNode(api: CheckApi, machine: Machine, print: Print): Promise<boolean> {
  const printed = new Set<string>();
  const printOnce: Print = (line) => {
    if (!printed.has(line)) print(`  ${line}`);
    printed.add(line);
  };
  const quietUntilMs = nodeHost.clock.nowMs() + CHECK_LIMITS.quietMs;
  const wait = { clock: nodeHost.clock, timeoutMs: CHECK_LIMITS.settleMs, pauseMs: SETUP_LIMITS.pollMs };
  return waitFor({ ...wait, onTimeout: () => false }, async (isLast) => {
    const report = await attempt(api, machine, printOnce);
    if (report === undefined) return pending();
    const failure = report.steps.find(({ result }) => result === 'failed');
    // The kubelet has repeated a pull already.
    if (failure !== undefined && failure.step !== 'pull' && !isLast) {
      if (nodeHost.clock.nowMs() > quietUntilMs)
        printOnce(`waiting for the step ${failure.step} of the check: ${failure.failed[0]?.cause}`);
      return pending();
    }
    const notes = report.notes.map((note) => `note: ${note}`);
    for (const line of [...formatOutline(report.steps), ...notes, ...formatFailures(report.steps)]) print(`  ${line}`);
    return failure === undefined;
  });
}

async function attempt(
  api: CheckApi,
  { name, role }: Machine,
  print: Print,
): Promise<Omit<Report, 'result'> | undefined> {
  try {
    if (role === 'worker') return { steps: await checkFromNode(api.read, name), notes: [WORKER_NOTE] };
    // A machine without a registry has imported its images.
    const options = { nodes: [name], sample: 1, image: defaultImage(), pullPolicy: 'IfNotPresent' } as const;
    const report = await runCheck(api, { ...options, timeoutMs: CHECK_LIMITS.setupTimeoutMs, print });
    if (report.result !== 'skipped') return report;
    print(`waiting for the node (${report.steps[0]?.skipped[0]?.reason})`);
    return undefined;
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    print(`waiting for the API (${printableProse(messageOf(error))})`);
    return undefined;
  }
}
