// The entry point of the process that `spawn.ts` starts.
import { clearHeapFlag } from '../../io/node/collector.ts';
import { openBundle } from '../process/bundle.ts';

clearHeapFlag();
const program = openBundle<{ main(): void }>('workloads-program') ?? (await import('./workloads-program.ts'));
program.main();
