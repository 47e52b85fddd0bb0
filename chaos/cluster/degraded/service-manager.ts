import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { Journal } from '../journal.ts';
import { launchKeelson, type Master, type Site } from '../site/masters.ts';

const UNIT = new URL('../../../../packaging/keelson-server.service', import.meta.url);

interface Options {
  readonly journal: Journal;
  /** Without it, an exit is only reported. */
  readonly restarts: boolean;
  readonly signal: AbortSignal;
}

/** Restarts a master by the rules of the packaged systemd unit, until `signal` aborts. */
export async function superviseMaster(
  site: Site,
  master: Master,
  { journal, restarts, signal }: Options,
): Promise<void> {
  const unit = readFileSync(UNIT, 'utf8');
  const finalCodes = `0 ${/^RestartPreventExitStatus=(.*)/m.exec(unit)?.[1]}`.split(' ');
  const delayMs = 1000 * Number(/^RestartSec=(\d+)s/m.exec(unit)?.[1]);
  let lastCode = '';
  for (let server = master.processes[0]; server !== undefined; server = launchKeelson(site, master).server) {
    const code = String((await server.exited) ?? server.child.signalCode);
    if (signal.aborted) return;
    const lastLine = server.errors().trimEnd().split('\n').at(-1);
    if (code !== lastCode) journal.print(`${master.host.address} exited with ${code}: ${lastLine?.slice(0, 300)}`);
    lastCode = code;
    await pause(delayMs);
    if (!restarts || finalCodes.includes(code) || signal.aborted) return;
  }
}
