// Preloaded by code-cache.mjs. Saves the compiled code of this process's bundle when the file RECORD_TRIGGER appears or
// the process exits. A fixed delay would record less code on a slower machine.
import { subscribe } from 'node:diagnostics_channel';
import { existsSync } from 'node:fs';
import process from 'node:process';

const POLL_MS = 100;

// An interrupted build must not leave a master running.
process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));

subscribe('keelson:bundle', (message) => {
  const { savePrecompiled } = /** @type {import('../../server/process/bundle.ts').CompiledBundle} */ (message);
  process.once('exit', savePrecompiled);
  const timer = setInterval(() => {
    if (!existsSync(process.env['RECORD_TRIGGER'] ?? '')) return;
    clearInterval(timer);
    savePrecompiled();
  }, POLL_MS).unref();
});
