/** A child's side of the messages that a master exchanges with its API server. */

import { once } from 'node:events';
import type { PeriodAges } from '../../base/quorum-period.ts';
import { VERSION } from '../../base/version.ts';
import { EXIT, ExitError } from '../../config/usage-error.ts';
import { Components } from '../components.ts';
import type { Assignment, ServerReport } from '../master/run/runtime.ts';
import { causeOf } from '../process/ending.ts';
import { attachToParent, sendHeartbeats } from '../process/part-process.ts';
import { noteStarted } from '../process/started.ts';

/** The master's answer to each heartbeat. It is also sent when `silent` changes. */
export interface MemberState {
  readonly memberBytes: number;
  /** The members that the master's own reports as silent, in hexadecimal. */
  readonly silent: readonly string[];
  readonly quorum: PeriodAges | undefined;
  /** The SHA-256 that the file with the keys of the stored objects must have. */
  readonly encryptionDigest: string;
}

/** Serves the parent's assignment in this process, and resolves when its components have stopped after SIGTERM. */
export async function runAssigned(
  name: 'apiserver' | 'dispatcher',
  serve: (assignment: Assignment, components: Components) => Promise<void>,
): Promise<void> {
  attachToParent(name, { oom: name === 'dispatcher' ? 'with-parent' : 'before-parent' });
  sendHeartbeats();
  const components = new Components();
  let isStopping = false;
  const start = async (assignment: Assignment): Promise<void> => {
    const { version } = assignment;
    if (version !== VERSION)
      throw new ExitError(EXIT.failure, `Keelson ${VERSION} is installed, but ${version} runs: restart this master`);
    await serve(assignment, components);
    noteStarted();
  };
  process.on('message', (message: Assignment | MemberState) => {
    if ('settings' in message)
      start(message).catch((error: unknown) => isStopping || report({ type: 'failed', ...causeOf(error) }));
  });
  await once(process, 'SIGTERM');
  isStopping = true;
  await components.stop();
}

export function report(message: ServerReport): void {
  process.send?.(message, () => undefined);
}

/** Calls `listener` with each later state of the member. */
export function followMember(listener: (state: MemberState) => void): void {
  process.on('message', (message: Assignment | MemberState) => 'silent' in message && listener(message));
}
