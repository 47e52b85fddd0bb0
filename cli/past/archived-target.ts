import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import type { Given } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import type { ArchiveReader } from '../../history/archive/reader.ts';
import { isArchivedCluster } from '../../history/by-request/identity.ts';
import { REQUEST_LIMITS } from '../../history/by-request/limits.ts';
import { ArchiveBehind, RequestSession } from '../../history/by-request/session.ts';
import type { UndeleteReport } from '../../history/reports.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { sleep } from '../../io/timers.ts';
import { printProgress } from '../../server/archive/progress.ts';
import { sourceOf, withReader } from './archive.ts';
import type { PastClient } from './client.ts';
import type { SourceOptions } from './source.ts';

export interface TargetOptions extends SourceOptions {
  readonly otherCluster?: boolean;
  /** A given flag with which no API server can plan. */
  readonly needsArchive?: string | false | undefined;
  /** Whether to print a line before the first write of an undelete. */
  readonly announces?: boolean;
  /** Is asked before an undelete from an archive writes anything. */
  readonly confirm?: ((plan: UndeleteReport) => Promise<void>) | undefined;
}

/** The cluster that a command changes. */
export interface Target extends PastClient {
  /** Set if the command plans from an archive, and writes by ordinary requests: the line that names the cluster. */
  readonly title?: string;
}

/** Runs a command on a cluster, with its past from an archive. Errors: UsageError, StatusError, ArchiveError. */
export async function withArchivedTarget<T>(
  client: PastClient,
  given: Given,
  options: TargetOptions,
  work: (target: Target) => Promise<T>,
): Promise<T> {
  const untilMs = nodeClock.nowMs() + REQUEST_LIMITS.archiveLagMs;
  for (let attempt = 1; ; attempt++) {
    const mayWait = nodeClock.nowMs() < untilMs;
    try {
      return await withReader(given, options, async (reader) =>
        work(await targetOf(client, reader, { ...options, mayWait })),
      );
    } catch (error) {
      if (!(error instanceof ArchiveBehind)) throw error;
      if (attempt === 2) printProgress('Waiting for the archive to get the latest changes.');
      await sleep(nodeClock, REQUEST_LIMITS.retryMs);
    }
  }
}

async function targetOf(
  client: PastClient,
  reader: ArchiveReader,
  { otherCluster, confirm, mayWait, announces }: TargetOptions & { readonly mayWait: boolean },
): Promise<Target> {
  const { api, namespace } = client;
  const url = printable(api.urls[0] ?? '');
  const isSame = await isArchivedCluster(reader, api, namespace);
  if (isSame !== true && !otherCluster) {
    const doubt = `cannot confirm that the archive is that of the cluster at ${url}: you may not get the namespace kube-system. If it is, use a kubeconfig that may`;
    const fact = isSame === false ? `the cluster at ${url} is not the one that the archive has recorded` : doubt;
    throw new UsageError(`${fact}. To copy objects into another cluster, run keelson undelete with --other-cluster`);
  }
  const isOther = isSame !== true;
  const onWait = (text: string): void => printProgress(printable(text));
  const onStart = (count: number): void =>
    printProgress(`Writing ${counted(count, 'object')} to ${url}. If this is interrupted, repeat the command.`);
  const session = new RequestSession(reader, api, {
    isOther,
    confirm,
    mayWait,
    onWait,
    onStart: announces ? onStart : undefined,
  });
  const source = sourceOf(reader, namespace);
  return {
    api,
    namespace,
    title: `Cluster: ${url}, which is ${isOther ? 'NOT ' : ''}the recorded one.`,
    resolve: source.resolve,
    ask: (operation, parameters) =>
      operation === 'undelete' || operation === 'revert'
        ? session.ask(operation, parameters)
        : source.ask(operation, parameters),
  };
}
