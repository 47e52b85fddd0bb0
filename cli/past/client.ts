import { parseDuration, parseTime } from '../../backup/parse-time.ts';
import { printableProse } from '../../base/printable.ts';
import { isRevisionText } from '../../base/revision-text.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { parseInteger } from '../../config/value-types.ts';
import type { PastReading } from '../../history/read.ts';
import type { DeletedReport, HistoryReport } from '../../history/reports.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { every } from '../../io/timers.ts';
import { KubeClient } from '../../kube-client/client.ts';
import { findKind, type KindNames, parseKind } from '../../kube-client/kind-names.ts';
import { readKinds } from '../../kube-client/kinds.ts';
import { KUBE_CLIENT_LIMITS } from '../../kube-client/limits.ts';
import { isRecord } from '../../kube-client/objects/writers.ts';
import { askPast, NO_HISTORY, type PastOperation, type PastParameters } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { type ClusterChoice, readKubeconfig } from '../flags/kubeconfig.ts';
import { splitName } from './names.ts';

/** The options that `history`, `diff`, `undelete` and `revert` share. */
export interface ClusterOptions extends ClusterChoice {
  readonly namespace?: string;
  readonly timeline?: string;
}

/** An API server or an archive, for a command that only reads. */
export interface PastSource {
  /** Returns the report. Errors: StatusError, ApiError. */
  ask(operation: PastReading['operation'], parameters: PastParameters): Promise<unknown>;
  /** Resolves `KIND/NAME` to the parameters that name the object. Errors: UsageError; those of `ask`. */
  resolve(words: readonly string[]): Promise<Readonly<Record<string, string>>>;
}

/** The connection of one command. */
export interface PastClient extends PastSource {
  readonly api: KubeClient;
  /** That of the flag, or else of the kubeconfig's context. */
  readonly namespace: string;
  ask(operation: PastOperation, parameters: PastParameters): Promise<unknown>;
}

/** A resource, and whether its objects have a namespace. */
export type ScopedKind = KindNames & { readonly namespaced: boolean };

/** The steps after which a cluster of kube-apiservers has a history. */
const HISTORY_ADVICE =
  'record the cluster with keelson backup follow --kubeconfig. history, diff, undelete and revert then read that archive with --backup-url (docs/backup/any-cluster.md)';

/** Runs a command against the cluster of the kubeconfig. Errors: UsageError; ExitError with the server's message. */
export async function withCluster<T>(options: ClusterOptions, work: (client: PastClient) => Promise<T>): Promise<T> {
  checkNamespace(options.namespace);
  const timeline =
    options.timeline === undefined ? undefined : String(parseInteger(options.timeline, { min: 1 }, 'timeline'));
  const context = readKubeconfig(options);
  const api = new KubeClient(context.apiServers, context.identity);
  const namespace = options.namespace ?? context.namespace;
  const find = async (text: string): Promise<ScopedKind | undefined> =>
    findKind(await readKinds(api), text) ?? findKind(await deletedKinds(api), text);
  const stopNotices = reportOutage(api);
  try {
    return await work({
      api,
      namespace,
      ask: (operation, parameters) => askPast(api, operation, { ...parameters, timeline }),
      resolve: (words) => resolveObject(words, { namespace, find, place: 'the server' }),
    });
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    const { status, message } = error;
    throw failureOf(status, status === NO_HISTORY ? `${message}. To get one, ${HISTORY_ADVICE}` : message);
  } finally {
    stopNotices();
    api.close();
  }
}

/** An unset shell variable must not select the whole cluster. Errors: UsageError. */
export function checkNamespace(namespace: string | undefined): void {
  if (namespace === '') throw new UsageError('--namespace must not be empty');
}

/** Returns the error of a command whose request has failed with an HTTP status. */
export function failureOf(status: number, text: string): Error {
  const message = printableProse(text);
  return status === 400 || status === 410 ? new UsageError(message) : new ExitError(EXIT.failure, message);
}

interface Resolver {
  readonly namespace: string;
  readonly find: (kind: string) => Promise<ScopedKind | undefined>;
  /** The subject of a message, such as `the server`. */
  readonly place: string;
}

/** Implements `PastSource.resolve`. Errors: UsageError; those of `find`. */
export async function resolveObject(
  words: readonly string[],
  { namespace, find, place }: Resolver,
): ReturnType<PastSource['resolve']> {
  const { kind: text, name } = splitName(words);
  if (name === undefined) throw new UsageError(`expected KIND/NAME, such as deployment/web, not "${text}"`);
  const kind = await find(text);
  if (kind !== undefined)
    return { group: kind.group, resource: kind.plural, namespace: kind.namespaced ? namespace : '', name };
  const { name: resource, groups } = parseKind(text);
  if (groups[0] !== undefined) return { group: groups[0], resource, namespace, name };
  throw new UsageError(`${place} has no resource type "${text}"; if its CRD was deleted, use PLURAL.GROUP/NAME`);
}

/** A request may take minutes, so this prints a line once no API server is ready. Returns a function that ends it. */
function reportOutage(api: KubeClient): () => void {
  let isActive = true;
  const probe = async (): Promise<void> => {
    const servers = await api.readiness();
    if (!isActive || servers.some(({ state }) => state === 'ready')) return;
    stop();
    const problem = printableProse(servers[0]?.problem ?? '');
    process.stderr.write(`Waiting, because no API server is ready (${problem}). keelson status shows the cause.\n`);
  };
  // The command's own request reports a failure of the credentials.
  const cancel = every(nodeClock, KUBE_CLIENT_LIMITS.pastNoticeMs, () => void probe().catch(() => undefined));
  const stop = (): void => {
    isActive = false;
    cancel();
  };
  return stop;
}

/** Returns the kinds of recently deleted CRDs, as far as the user may see them. */
async function deletedKinds(api: KubeClient): Promise<readonly ScopedKind[]> {
  const kinds: ScopedKind[] = [];
  try {
    for (const { kind, group, resource, name } of ((await askPast(api, 'deleted', {})) as DeletedReport).objects) {
      if (kind !== 'CustomResourceDefinition') continue;
      const { versions } = (await askPast(api, 'history', { group, resource, name, limit: '2' })) as HistoryReport;
      const spec = versions.at(-1)?.object?.['spec'];
      if (!isRecord(spec) || !isRecord(spec['names'])) continue;
      const names = { singular: '', shortNames: [], kind: '', plural: '', ...spec['names'] };
      kinds.push({ ...names, group: String(spec['group']), namespaced: spec['scope'] === 'Namespaced' });
    }
  } catch (error) {
    if (!(error instanceof StatusError && error.status < 500)) throw error;
  }
  return kinds;
}

/** Converts a revision, a time or a duration before now to a parameter. Errors: UsageError. */
export function momentParameter(flag: string, text: string | undefined, nowMs = Date.now()): string | undefined {
  if (text === undefined || isRevisionText(text)) return text;
  const time = new Date(parsedTime(flag, text, nowMs) ?? nowMs - (parseDuration(text) ?? Number.NaN));
  if (!Number.isNaN(time.getTime())) return time.toISOString();
  const forms = '2026-03-01T14:30:00Z, "2026-03-01 14:30" (local time), "10m ago", 10m or a revision';
  throw new UsageError(`invalid value "${text}" for --${flag}: expected ${forms}`);
}

/** Errors: UsageError for an ambiguous time. */
function parsedTime(flag: string, text: string, nowMs: number): number | undefined {
  try {
    return parseTime(text, nowMs);
  } catch (error) {
    if (error instanceof UsageError || !(error instanceof Error)) throw error;
    throw new UsageError(`invalid value "${text}" for --${flag}: ${error.message}`);
  }
}

/** The flags that allow effects that cannot be taken back. */
export interface AllowOptions {
  readonly allowDataLoss?: boolean;
  readonly allowCascade?: boolean;
  readonly allowRerun?: boolean;
  readonly allowTokens?: boolean;
  readonly allowEmptyClaims?: boolean;
}

/** Converts those flags to the parameter `allow`. */
export const allowParameter = (options: AllowOptions): string | undefined =>
  [
    options.allowDataLoss && 'data-loss',
    options.allowCascade && 'cascade',
    options.allowRerun && 'rerun',
    options.allowTokens && 'tokens',
    options.allowEmptyClaims && 'empty-claims',
  ]
    .filter(Boolean)
    .join() || undefined;
