// The entry point of the thread that `run/workloads-thread.ts` starts.
import { openBundle } from '../process/bundle.ts';

const program =
  openBundle<{ main(): void }>('workloads-program', undefined) ?? (await import('./workloads-program.ts'));
program.main();
