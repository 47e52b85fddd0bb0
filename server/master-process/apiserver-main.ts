// The entry point of the process that server/master/run/api-server.ts starts.
import { clearHeapFlag } from '../../io/node/collector.ts';
import { openBundle } from '../process/bundle.ts';

clearHeapFlag();
const program =
  openBundle<{ main(): Promise<void> }>('apiserver-part', undefined) ?? (await import('./apiserver-program.ts'));
await program.main();
process.exit(0);
