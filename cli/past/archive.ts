import { ApiError } from '../../apiserver/errors.ts';
import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { JsonObject } from '../../apiserver/scheme/json.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { withArchive } from '../../history/archive/open.ts';
import type { ArchiveReader } from '../../history/archive/reader.ts';
import { isArchivedCluster } from '../../history/by-request/identity.ts';
import type { KubeClient } from '../../kube-client/client.ts';
import { findKind } from '../../kube-client/kind-names.ts';
import { searchOf } from '../../kube-client/past.ts';
import { printProgress, whileWaiting } from '../../server/archive/progress.ts';
import { openArchiveReader } from '../../server/backup/past.ts';
import { DRILL_FLAGS } from '../flags/drill-flags.ts';
import { readerSettings } from '../flags/drill-options.ts';
import { checkNamespace, failureOf, type PastSource, resolveObject, type ScopedKind } from './client.ts';

export interface ArchiveChoice {
  /** The namespace of a named object. Default: `default`. */
  readonly namespace?: string | undefined;
  readonly timeline?: string | undefined;
  /** The cluster that the user has asked, and that has no history. */
  readonly insteadOf?: KubeClient;
}

/** Runs a command on the archive that `given` selects, as for a drill. Errors: UsageError, ExitError, ArchiveError. */
export async function withArchiveSource<T>(
  given: Given,
  { namespace, timeline, insteadOf }: ArchiveChoice,
  work: (source: PastSource) => Promise<T>,
): Promise<T> {
  checkNamespace(namespace);
  return withReader(given, { timeline }, async (reader) => {
    if (insteadOf !== undefined) checkCluster(await isArchivedCluster(reader, insteadOf, namespace ?? 'default'));
    return whileWaiting('Reading the archive', work(sourceOf(reader, namespace ?? 'default')));
  });
}

/** Opens the archive that `given` selects. Errors: UsageError, ExitError, ArchiveError. */
export async function withReader<T>(
  given: Given,
  { timeline }: Pick<ArchiveChoice, 'timeline'>,
  work: (reader: ArchiveReader) => Promise<T>,
): Promise<T> {
  const flags = new Map(givenOf(DRILL_FLAGS, given));
  if (timeline !== undefined) flags.set('timeline', timeline);
  const settings = readerSettings(flags);
  const ending = new AbortController();
  try {
    return await withArchive(settings.archive, async (archive) =>
      work(
        await whileWaiting('Reading the archive', openArchiveReader(archive, { ...settings, signal: ending.signal })),
      ),
    );
  } catch (error) {
    throw error instanceof ApiError ? failureOf(error.code, error.message) : error;
  } finally {
    ending.abort();
  }
}

/** A variable outlasts a change of the kubeconfig's context, so the two may name different clusters. */
function checkCluster(isSame: boolean | undefined): void {
  if (isSame === false)
    throw new UsageError(
      'this API server has no history, and the configured archive belongs to another cluster; --from-archive reads it anyway',
    );
  const doubt = isSame ? '' : ' It may belong to another cluster: the namespace kube-system cannot be read.';
  printProgress(`This API server has no history, so the configured archive is read.${doubt}`);
}

export function sourceOf(reader: ArchiveReader, namespace: string): PastSource {
  const find = async (text: string): Promise<ScopedKind | undefined> => {
    for await (const resources of reader.resources()) {
      const found = findKind(resources, text);
      if (found !== undefined) return { ...found, namespaced: found.scope === 'Namespaced' };
    }
    return undefined;
  };
  return {
    resolve: (words) => resolveObject(words, { namespace, find, place: 'the archive' }),
    async ask(operation, parameters) {
      const { group = '', resource = '', namespace = '', name = '' } = parameters;
      const named = { group, resource, namespace, name };
      const report = await reader.read({ operation, named, parameters: searchOf(parameters) });
      // The objects get the form that a server's response has.
      return readJson(writeJson(report as JsonObject));
    },
  };
}
