import { featuresOf } from '../../apiserver/scheme/features.ts';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import { rangeOf } from '../../apiserver/store/object-store.ts';
import { pagesUnder } from '../../apiserver/store/pages.ts';
import type { Fault } from '../../apiserver/store/unreadable.ts';
import { checkStore, type Finding, type StoreCheck } from '../../apiserver/store-check/check-store.ts';
import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import { shell } from '../../base/shell-word.ts';
import { StoreError } from '../../base/store-error.ts';
import { programName } from '../../config/program-name.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { connectKvClient, type KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import { reasonOf } from '../../server/process/connection.ts';
import { readRecordedRelease, type StoreReader } from '../../server/store-defaults.ts';
import { currentValues } from '../../storage/etcd-file/current-values.ts';
import { EtcdFileError } from '../../storage/etcd-file/etcd-file-error.ts';
import type { CheckStoreSettings } from '../flags/check-store-options.ts';

/** The output of `keelson check-store -o json`. */
export interface CheckReport extends Omit<StoreCheck, 'workingKeys'> {
  readonly prefix: string;
  readonly revision: number;
}

/** Small pages keep the load on a production store low, even with objects of a megabyte. */
const PAGE_OBJECTS = 100;

/** Runs the check. Errors: UsageError for an unreadable file; ExitError for an unreachable store. */
export async function runCheck(settings: CheckStoreSettings): Promise<CheckReport> {
  const { source, prefix } = settings;
  const checks = await Promise.all(
    'snapshot' in source
      ? [checkFile(source.snapshot, settings)]
      : source.connections.map((each) => checkRunning(each, settings)),
  );
  return {
    prefix,
    revision: checks[0]?.revision ?? 0,
    objects: checks.reduce((sum, { objects }) => sum + objects, 0),
    findings: checks.flatMap(({ findings }) => findings),
  };
}

async function checkFile(path: string, settings: CheckStoreSettings): Promise<Omit<CheckReport, 'prefix'>> {
  try {
    const file = await nodeDisk.open(path, 'read');
    try {
      const { revision, under } = await currentValues(file);
      return { revision, ...(await checkInRelease(under, settings)) };
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof EtcdFileError) throw new UsageError(`--snapshot: ${error.in(path).message}`);
    throw error instanceof DiskError ? new UsageError(`--snapshot: ${error.message}`, { cause: error }) : error;
  }
}

/** Checks against the recorded release, unless a flag names one, or the record is unreadable or of a later Keelson. */
async function checkInRelease(under: StoreReader, settings: CheckStoreSettings): Promise<StoreCheck> {
  const unlessDenied = (error: unknown): undefined => {
    if (!(error instanceof StoreError && error.code === 'AUTH_PERMISSION_DENIED')) throw error;
  };
  const recorded =
    settings.usesStoredRelease && (await readRecordedRelease(under, settings.prefix).catch(unlessDenied));
  const release = RELEASES.find((known) => known === recorded);
  return checkStore(under, release === undefined ? settings : { ...settings, features: featuresOf(release) });
}

async function checkRunning(
  connection: KvClientOptions,
  settings: CheckStoreSettings,
): Promise<Omit<CheckReport, 'prefix'>> {
  const kv = connectKvClient(connection);
  const call = { timeoutMs: settings.timeoutMs };
  try {
    const { header } = await kv.range(rangeOf({ key: `${settings.prefix}/`, countOnly: true }), call);
    const revision = header?.revision ?? 0;
    const under = async function* (prefix: string): AsyncGenerator<KeyValue> {
      for await (const { values } of pagesUnder(kv, prefix, { revision, limit: PAGE_OBJECTS }, call)) yield* values;
    };
    return { revision, ...(await checkInRelease(under, settings)) };
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const why =
      error.code === 'COMPACTED'
        ? 'it was compacted during the check: check a snapshot of it instead'
        : await reasonOf(error, connection, connection.endpoints[0] ?? '');
    throw new ExitError(EXIT.failure, `cannot read the store at ${connection.endpoints.join(',')}: ${why}`, {
      cause: error,
    });
  } finally {
    await kv.close();
  }
}

/** Returns one line for each finding, the remedies, and a summary. */
export function reportText({ prefix, revision, objects, findings }: CheckReport, { root }: CheckStoreSettings): string {
  if (objects === 0) return `No objects under ${prefix}/ at revision ${revision}. Is --etcd-prefix right?\n`;
  const waiting = findings.filter(({ fault }) => fault === 'unavailable');
  const found = findings.filter(({ fault }) => fault !== 'unavailable');
  const lines = found.map(({ key, problem, reason, fields = [] }) =>
    printable(`${key}: ${problem}: ${reason}${fields.length === 0 ? '' : `: ${fields.join(', ')}`}`),
  );
  if (waiting.length > 0)
    lines.push(
      printable(
        `Not checked: ${counted(waiting.length, 'object')}, because a KMS is unavailable here (${waiting[0]?.reason}). Start its plugin, and check again.`,
      ),
    );
  const result =
    findings.length === 0
      ? 'Keelson reads all of them and writes them back unchanged'
      : `${found.length} need attention`;
  const summary = `Checked ${objects - waiting.length} objects at revision ${revision}: ${result}.`;
  return [...lines, ...adviceFor(found, root), summary, ''].join('\n');
}

function* adviceFor(findings: readonly Finding[], root: string | undefined): Iterable<string> {
  const has = (wanted: Fault): boolean => findings.some(({ fault }) => fault === wanted);
  if (has('missing-key'))
    yield 'Objects whose key is missing may be intact: add it to the KMS or to --encryption-provider-config.';
  if (root === undefined) return;
  if (has('unsupported'))
    yield 'Objects of an unknown version or with invalid fields can be repaired (docs/replacing/kubernetes.md#check-the-stored-objects).';
  if (has('damaged') || has('missing-key'))
    yield `To see how to continue without what is damaged or lost, run ${programName(process.env)} ${shell`secrets give-up --data-dir ${root}`}`;
}
