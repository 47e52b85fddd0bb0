// The entry point of the process that `proof-child.ts` starts.
import { setPriority } from 'node:os';
import { clearHeapFlag } from '../../io/node/collector.ts';
import { PROOF_LIMITS } from '../master/backup/limits.ts';
import { openBundle } from '../process/bundle.ts';

try {
  setPriority(PROOF_LIMITS.niceness);
} catch {
  // The master's priority is lower already, or a sandbox denies the call.
}
clearHeapFlag();
const program = openBundle<{ main(): void }>('proof-program') ?? (await import('./proof-program.ts'));
program.main();
