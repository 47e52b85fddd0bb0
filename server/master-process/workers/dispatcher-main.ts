// The entry point of the process that `apiserver-child.ts` starts for several workers.

import { clearHeapFlag } from '../../../io/node/collector.ts';
import { openBundle } from '../../process/bundle.ts';

clearHeapFlag();
const program =
  openBundle<{ main(): Promise<void> }>('dispatcher-program') ?? (await import('./dispatcher-program.ts'));
await program.main();
process.exit(0);
