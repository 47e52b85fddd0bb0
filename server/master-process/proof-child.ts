import { once } from 'node:events';
import type { RequestCounts } from '../../backup/object-store.ts';
import { addRequests } from '../../history/archive/requests.ts';
import { PROOF_LIMITS } from '../master/backup/limits.ts';
import type { ProofAssignment } from '../master/backup/reconcilers.ts';
import type { Verdict } from '../master/backup/records.ts';
import { spawnPart } from '../process/part-process.ts';
import type { Report } from './proof-program.ts';

/** Runs a drill in a process of its own, because it interprets tenants' objects. Settles when that has exited. */
export async function runDrill(assignment: ProofAssignment, signal: AbortSignal): Promise<Verdict> {
  signal.throwIfAborted();
  const child = spawnPart(new URL('./proof-main.js', import.meta.url));
  let report: Report | undefined;
  const end = (result: Report): void => {
    report ??= result;
    child.kill('SIGKILL');
  };
  child.once('message', (message: { readonly report: Report; readonly requests: RequestCounts }) => {
    addRequests(message.requests);
    end(message.report);
  });
  signal.addEventListener('abort', () => end({ obstacle: 'it was stopped' }));
  const timer = setTimeout(() => end({ obstacle: 'it did not finish in time' }), PROOF_LIMITS.durationMs).unref();
  child.once('spawn', () => child.send(assignment, () => undefined));
  const [code, killedBy] = await once(child, 'exit').finally(() => clearTimeout(timer));
  if (report !== undefined && 'ok' in report) return report;
  throw new Error(report?.obstacle ?? `its process ended with ${killedBy ?? `exit code ${code}`}`);
}
