import { writeSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { PROCESS_LIMITS } from './limits.ts';

/**
 * Prepares `process.exit`, which waits for every call to the file system, and so never returns while a network file
 * system hangs. If a call does not finish in time, this kills the process: nothing else interrupts it.
 */
export async function leaveBlockedCalls(): Promise<void> {
  const { blockedCallMs, blockedCallPollMs } = PROCESS_LIMITS;
  for (let waitedMs = 0; hasFileCall(); waitedMs += blockedCallPollMs) {
    if (waitedMs >= blockedCallMs) {
      try {
        writeSync(2, 'keelson: a call to a file system does not return; killing this process\n');
      } finally {
        process.kill(process.pid, 'SIGKILL');
      }
    }
    await pause(blockedCallPollMs);
  }
}

const hasFileCall = (): boolean => process.getActiveResourcesInfo().some((type) => /^(?:FSReq|CloseReq)/.test(type));
