// The entry point of the process that `apiserver-child.ts` starts for several workers.

import { openBundle } from '../../process/bundle.ts';

const program =
  openBundle<{ main(): Promise<void> }>('dispatcher-program', undefined) ?? (await import('./dispatcher-program.ts'));
await program.main();
process.exit(0);
