import { ApiError } from '../../apiserver/errors.ts';
import { readJson, writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { JsonObject } from '../../apiserver/scheme/json.ts';
import { type Given, givenOf } from '../../config/flag.ts';
import { UsageError } from '../../config/usage-error.ts';
import { withArchive } from '../../history/archive/open.ts';
import type { ArchiveReader } from '../../history/archive/reader.ts';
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
  /** Set if the user has asked a cluster that has no history. Its UID is that of kube-system, if known. */
  readonly insteadOf?: { readonly clusterUid: string | undefined };
}

/** Runs a command on the archive that `given` selects, as for a drill. Errors: UsageError, ExitError, ArchiveError. */
export async function withArchiveSource<T>(
  given: Given,
  { namespace, timeline, insteadOf }: ArchiveChoice,
  work: (source: PastSource) => Promise<T>,
): Promise<T> {
  checkNamespace(namespace);
  const flags = new Map(givenOf(DRILL_FLAGS, given));
  if (timeline !== undefined) flags.set('timeline', timeline);
  const settings = readerSettings(flags);
  const ending = new AbortController();
  const reading = withArchive(settings.archive, async (archive) => {
    const reader = await openArchiveReader(archive, { ...settings, signal: ending.signal });
    if (insteadOf !== undefined) await checkCluster(reader, insteadOf.clusterUid);
    return work(sourceOf(reader, namespace ?? 'default'));
  });
  try {
    return await whileWaiting('Reading the archive', reading);
  } catch (error) {
    throw error instanceof ApiError ? failureOf(error.code, error.message) : error;
  } finally {
    ending.abort();
  }
}

/** A variable outlasts a change of the kubeconfig's context, so the two may name different clusters. */
async function checkCluster(reader: ArchiveReader, clusterUid: string | undefined): Promise<void> {
  const archivedUid = await reader.namespaceUid('kube-system');
  const isCompared = clusterUid !== undefined && archivedUid !== undefined;
  if (isCompared && clusterUid !== archivedUid)
    throw new UsageError(
      'this API server has no history, and the configured archive belongs to another cluster; --from-archive reads it anyway',
    );
  const doubt = isCompared ? '' : ' It may belong to another cluster: the namespace kube-system cannot be read.';
  printProgress(`This API server has no history, so the configured archive is read.${doubt}`);
}

function sourceOf(reader: ArchiveReader, namespace: string): PastSource {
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
