import { setTimeout as pause } from 'node:timers/promises';
import type { KubeClient } from '../../kube-client/client.ts';
import {
  askPast,
  NO_HISTORY,
  type PastCluster,
  type PastOperation,
  type PastParameters,
} from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { ArchiveEnd, PastName } from '../page/contract.ts';
import { rightsOf } from './access.ts';
import type { ClusterArchive } from './archive.ts';

const ADVICE = 'Record the cluster with keelson backup follow --kubeconfig, and start the console with --backup-url';

export interface PastOptions {
  readonly archive: ClusterArchive | undefined;
  /** Reports whether the browser has given up the request. */
  isAbandoned(): boolean;
}

/** The past of the cluster for one request of a user: from the API server, or else from the archive. */
export class Past implements PastCluster {
  readonly api: KubeClient;
  /** Set once a report has come from the archive. */
  archiveEnd: ArchiveEnd | undefined;
  readonly #options: PastOptions;
  readonly #isAllowed: ReturnType<typeof rightsOf>;
  /** Set once the API server has said that it has no history. */
  #archive: ClusterArchive | undefined;

  constructor(api: KubeClient, options: PastOptions) {
    this.api = api;
    this.#options = options;
    this.#isAllowed = rightsOf(api);
  }

  /** Returns a report. It waits while earlier requests, perhaps abandoned ones, fill the limit. Errors: StatusError. */
  async ask(operation: PastOperation, parameters: PastParameters): Promise<unknown> {
    const untilMs = performance.now() + CONSOLE_LIMITS.pastTurnMs;
    for (;;) {
      try {
        return await this.#askOnce(operation, parameters);
      } catch (error) {
        if (!hasStatus(error, 429) || performance.now() > untilMs) throw error;
        await pause(CONSOLE_LIMITS.pastRetryMs);
        if (this.#options.isAbandoned()) throw error;
      }
    }
  }

  /** Reports whether to offer an action on an object that `ask` has returned. Errors: StatusError. */
  async mayPerform(action: 'revert' | 'undelete', { group, resource, namespace }: PastName): Promise<boolean> {
    const verbs = action === 'revert' ? ['update'] : this.#archive ? ['create', 'patch'] : ['create', 'undelete'];
    const decisions = verbs.map((verb) => this.#isAllowed({ verb, group, resource, namespace }));
    return !(await Promise.all(decisions)).includes(false);
  }

  async #askOnce(operation: PastOperation, parameters: PastParameters): Promise<unknown> {
    if (this.#archive !== undefined) {
      const { report, end } = await this.#archive.ask(this.api, operation, parameters);
      this.archiveEnd = end;
      return report;
    }
    try {
      return await askPast(this.api, operation, parameters);
    } catch (error) {
      if (!hasStatus(error, NO_HISTORY)) throw error;
      this.#archive = this.#options.archive;
      if (this.#archive === undefined) throw new StatusError(NO_HISTORY, `${error.message}. ${ADVICE}`);
      return this.#askOnce(operation, parameters);
    }
  }
}

const hasStatus = (error: unknown, status: number): error is StatusError =>
  error instanceof StatusError && error.status === status;
