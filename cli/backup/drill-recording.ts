import type { CustomResourceDefinition } from '../../apiserver/api/apiextensions/crd-schema.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { counted } from '../../base/counted.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { withArchive } from '../../history/archive/open.ts';
import type { ArchiveReader } from '../../history/archive/reader.ts';
import { NO_VALUES } from '../../history/by-request/omissions.ts';
import { RequestSession } from '../../history/by-request/session.ts';
import { emptyImage } from '../../history/fork/image.ts';
import { resourceText, type UndeleteReport } from '../../history/reports.ts';
import { KubeClient } from '../../kube-client/client.ts';
import { loadKubeconfig } from '../../kube-client/kubeconfig.ts';
import { listAs } from '../../kube-client/list.ts';
import { whileWaiting } from '../../server/archive/progress.ts';
import type { Drill } from '../../server/backup/drill.ts';
import { openArchiveReader } from '../../server/backup/past.ts';
import type { DrillSettings } from '../flags/drill-options.ts';

/** No webhook's server starts in the local cluster, so a failure there does not pass. */
const STALL_MS = 10_000;
const UNCHECKED = 'the drill cannot check objects that need a conversion webhook';
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

/** The result of a recording's restore into an empty cluster. */
export interface RecordingDrill extends Pick<Drill, 'problems' | 'warnings'> {
  readonly restored: number;
}

/**
 * Runs `keelson undelete --all --other-cluster` for a drilled point. The cluster is an empty fork in this process, so
 * it calls none of the restored webhooks. Errors: ArchiveError, StatusError, DiskError.
 */
export async function drillRecording(settings: DrillSettings, { point }: Drill): Promise<RecordingDrill> {
  const ending = new AbortController();
  const restoring = withArchive(settings.archive, async (archive) =>
    restore(await openArchiveReader(archive, { ...settings, signal: ending.signal }), point.revision),
  );
  return whileWaiting('Restoring into a local cluster', restoring).finally(() => ending.abort());
}

async function restore(reader: ArchiveReader, revision: number): Promise<RecordingDrill> {
  const cluster = await startCluster({}, {}, emptyImage(reader.recording?.release));
  const { apiServers, identity } = loadKubeconfig({ kubeconfig: cluster.kubeconfig });
  const api = new KubeClient(apiServers, identity);
  try {
    const session = new RequestSession(reader, api, { isOther: true, stallMs: STALL_MS });
    const parameters = { all: 'true', at: String(revision), skipExisting: 'true' };
    const { objects } = (await session.ask('undelete', parameters)) as UndeleteReport;
    const converted = await listAs(
      async <T>(path: string) => (await api.get(path)) as T,
      CRDS,
      ({ metadata, spec }: CustomResourceDefinition) => (spec.conversion?.webhook ? metadata.name : undefined),
    );
    const missing = objects.filter(
      ({ outcome, harms }) => outcome === 'failed' || outcome === 'conflict' || harms?.length,
    );
    const byCause = groupBy(
      missing,
      (one) => one.outcome === 'skipped' || one.notes.includes(NO_VALUES) || converted.includes(resourceText(one)),
    );
    return {
      restored: objects.filter(({ outcome }) => outcome === 'restored').length,
      problems: summarize(byCause.get(false)),
      warnings: summarize(
        byCause.get(true)?.map((one) => (converted.includes(resourceText(one)) ? { ...one, notes: [UNCHECKED] } : one)),
      ),
    };
  } finally {
    api.close();
    await cluster.stop();
  }
}

/** Returns one line for each resource. */
function summarize(objects: UndeleteReport['objects'] = []): readonly string[] {
  return [...groupBy(objects, resourceText)].flatMap(([resource, all]) =>
    all.slice(0, 1).map(({ namespace, name, notes }) => {
      const example = namespace === '' ? name : `${namespace}/${name}`;
      return `${counted(all.length, 'object')} of ${resource} did not return, such as ${example}: ${notes.at(-1)}`;
    }),
  );
}
