// Preloaded into the installed program. Reports which code cache V8 has accepted in each process.
import { subscribe } from 'node:diagnostics_channel';
import type { CompiledBundle } from '../../server/process/bundle.ts';

subscribe('keelson:bundle', (message) => {
  const { name, cache } = message as CompiledBundle;
  process.stderr.write(`code cache of ${name}: ${cache}\n`);
});
