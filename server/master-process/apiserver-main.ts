// The entry point of the process that `apiserver-child.ts` starts.
import { clearHeapFlag } from '../../io/node/collector.ts';
import { openBundle } from '../process/bundle.ts';

clearHeapFlag();
const program = openBundle<{ main(): Promise<void> }>('apiserver-part') ?? (await import('./apiserver-program.ts'));
await program.main();
process.exit(0);
