import { ApiError, badRequest } from '../../apiserver/errors.ts';
import { decodeUnconverted } from '../../apiserver/registry/stored-form.ts';
import { readJson } from '../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { toKey } from '../../apiserver/store/keys.ts';
import { firstOf } from '../../backup/archive.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { KubeClient } from '../../kube-client/client.ts';
import { type Kind, readKinds } from '../../kube-client/kinds.ts';
import { type PastParameters, searchOf } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import type { ArchiveReader, QueryOptions } from '../archive/reader.ts';
import { iso } from '../coverage.ts';
import { isKind, type Named, type ObjectDecoder } from '../objects.ts';
import { allowedOf, isSet, momentOf } from '../parameters.ts';
import type { PastQuery } from '../query.ts';
import { type Noted, withNotes } from '../read.ts';
import { storagePathOf } from '../recording/storage-path.ts';
import { type RevertPlan, resourceText, type UndeleteReport } from '../reports.ts';
import { planRevert, type RevertRequest, revertRequestOf } from '../revert/plan.ts';
import { keysUnder, type PastValue, type Point } from '../span.ts';
import { type UndeleteParts, undelete, undeleteAll } from '../undelete/undelete.ts';
import { ArrivalOrder } from './arrival-order.ts';
import { ClusterObjects } from './cluster-objects.ts';
import { ClusterSpan } from './cluster-span.ts';
import { REQUEST_LIMITS } from './limits.ts';
import { stepOfUnrecorded } from './omissions.ts';
import { rootsOfCluster } from './provider.ts';
import { Requests } from './requests.ts';
import { followRestores } from './uids.ts';
import { RequestWriter, type RequestWriterParts } from './writer.ts';

export interface SessionOptions
  extends Pick<UndeleteParts, 'confirm'>,
    Pick<QueryOptions, 'authorizer'>,
    Partial<Pick<RequestWriterParts, 'onWait' | 'onStart' | 'isOther' | 'stallMs'>> {
  /** Whether the caller can open the archive again after `ArchiveBehind`. */
  readonly mayWait?: boolean;
}

/** Thrown before any write if a request needs changes that the archive is about to get. */
export class ArchiveBehind extends Error {}

const LATE_DELETION =
  'the deletion was recorded after an interruption, so what else was deleted during that may return too';

/** One request. Each reads the cluster's present again. */
interface Call {
  readonly query: PastQuery;
  readonly cluster: ClusterObjects;
  readonly order: ArrivalOrder;
  readonly named: Named | undefined;
  readonly parameters: URLSearchParams;
  /** The namespace with which it is concerned, or ''. */
  readonly namespace: string;
}

/**
 * Responds to `undelete` and `revert` as a Keelson API server would, from an archive and for any cluster. An undelete
 * also takes `all=true`, for everything that users had created at `at`.
 */
export class RequestSession {
  readonly #reader: ArchiveReader;
  readonly #requests: Requests;
  readonly #options: SessionOptions;
  /** A note if nothing records the cluster now. */
  readonly #stopped: readonly string[];

  constructor(reader: ArchiveReader, api: KubeClient, options: SessionOptions = {}) {
    this.#reader = reader;
    this.#requests = new Requests(api);
    this.#options = options;
    const ageMs = nodeClock.wallMs() - reader.last.toMs;
    const isStopped = reader.recording !== undefined && !options.isOther && ageMs > REQUEST_LIMITS.stoppedMs;
    this.#stopped = isStopped
      ? [`the recording has stopped, so the last ${Math.round(ageMs / 1000)} s are missing`]
      : [];
  }

  /** Returns an `UndeleteReport` or a `RevertPlan`. Errors: StatusError, ArchiveBehind; those of `confirm`. */
  async ask(operation: 'undelete' | 'revert', given: PastParameters): Promise<unknown> {
    const { group = '', resource, namespace = '', name = '' } = given;
    const named = resource === undefined ? undefined : { group, resource, namespace, name };
    const scope = group === '' && resource === 'namespaces' ? name : namespace;
    const parameters = searchOf(given);
    if (operation === 'undelete' && named === undefined && !parameters.has('since'))
      parameters.set('since', iso(nodeClock.wallMs() - REQUEST_LIMITS.selectionMs));
    try {
      for (const moment of ['at', 'to', 'until'].map((name) => momentOf(parameters, name)))
        if (moment !== undefined && 'timeMs' in moment && moment.timeMs > this.#reader.last.toMs) this.#awaitArchive();
      const cluster = new ClusterObjects(this.#requests, await readKinds(this.#requests.api));
      const query = this.#query(cluster, scope);
      const call = {
        query,
        cluster,
        order: new ArrivalOrder(this.#reader, query.past),
        named,
        parameters,
        namespace: scope,
      };
      return operation === 'undelete' ? await this.#undelete(call) : await this.#revert(call);
    } catch (error) {
      throw error instanceof ApiError ? new StatusError(error.code, error.message) : error;
    }
  }

  async #undelete(call: Call): Promise<object> {
    const { query, parameters } = call;
    const {
      isOther = false,
      onWait = () => undefined,
      onStart,
      stallMs = REQUEST_LIMITS.stallMs,
      confirm,
    } = this.#options;
    const { last, catalog, recording } = this.#reader;
    if (parameters.has('skipAdmission'))
      throw badRequest("only a Keelson API server's own undelete can skip admission");
    const circumstances = { query, allowed: allowedOf(parameters), isOther, archiveEnd: last.to };
    // Such a point means that the archive lacks the deletion, and perhaps the last changes before it.
    const checkPoint = (revision: number): void => {
      if (revision >= last.to && !parameters.has('at') && !parameters.has('all')) this.#awaitArchive();
    };
    const isOrderInDoubt = recording !== undefined && !parameters.has('at') && !parameters.has('all');
    const parts: UndeleteParts = {
      catalog,
      writer: new RequestWriter({ ...circumstances, requests: this.#requests, onWait, onStart, stallMs, checkPoint }),
      withPrerequisites: isOther,
      widen: isOrderInDoubt ? (roots) => call.order.widen(roots) : undefined,
      confirm: confirm && (async (plan: UndeleteReport) => confirm(await this.#completed(call, plan))),
    };
    const work = async (): Promise<UndeleteReport> => {
      if (!isSet(parameters, 'all', 'true')) return undelete(query, call, parts);
      const point = await query.past.locate(momentOf(parameters, 'at') ?? { revision: last.to });
      return undeleteAll(query, { ...(await rootsOfCluster(query, point)), point, parameters }, parts);
    };
    return this.#completed(call, await this.#explained(call, work()));
  }

  async #revert(call: Call): Promise<object> {
    const { query, named, parameters } = call;
    const time = iso(nodeClock.wallMs());
    const { recording } = this.#reader;
    const request: RevertRequest = {
      ...revertRequestOf(parameters, named),
      stepOfUnrecorded: (states, then) => recording && stepOfUnrecorded(recording, states, then),
    };
    const plan: RevertPlan = await this.#explained(call, planRevert(query, request));
    // The archive will use the present's revision for other changes.
    const now = { revision: this.#reader.last.to, time, source: 'live' };
    const notes = [...plan.notes, ...(await this.#lacks(call, plan.to))];
    return { ...plan, now, notes };
  }

  #awaitArchive(): void {
    const { mayWait, isOther } = this.#options;
    if (mayWait && !isOther && nodeClock.wallMs() - this.#reader.last.toMs < REQUEST_LIMITS.staleMs)
      throw new ArchiveBehind();
  }

  /** Adds what the archive lacks to a claim that an object or a point does not exist. */
  async #explained<T extends Noted>({ query, parameters, named }: Call, work: Promise<T>): Promise<T> {
    const scope = this.#reader.scopeOf(
      momentOf(parameters, 'at') ?? momentOf(parameters, 'to'),
      named && resourceText(named),
    );
    await withNotes(work, () => [...this.#stopped, ...this.#reader.lacks(query, scope)]);
    return work;
  }

  async #completed(call: Call, report: UndeleteReport): Promise<UndeleteReport> {
    return { ...report, notes: [...report.notes, ...(await this.#lacks(call, report.point))] };
  }

  /** Describes what a plan for a point could not see, in the archive and in the cluster. */
  async #lacks(call: Call, { revision, time }: UndeleteReport['point']): Promise<readonly string[]> {
    const { query, cluster, named } = call;
    const isWhole = named === undefined || named.resource === 'namespaces';
    const unknown = isWhole ? await this.#unknownKinds(call, await query.past.locate({ revision })) : [];
    const forbidden = [...cluster.forbidden].sort();
    const listed = (names: readonly string[]): string =>
      names.slice(0, REQUEST_LIMITS.named).join(', ') + (names.length > REQUEST_LIMITS.named ? ' and others' : '');
    return [
      ...this.#stopped,
      ...(call.order.wasInterrupted ? [LATE_DELETION] : []),
      ...(unknown.length === 0
        ? []
        : [`${listed(unknown)} are left out, because neither Keelson nor a CRD defines them`]),
      ...(forbidden.length === 0 ? [] : [`you may not read all ${listed(forbidden)}, so those count as last archived`]),
      ...this.#reader.lacks(query, {
        sinceMs: time === undefined ? undefined : Date.parse(time),
        resource: isWhole ? undefined : resourceText(named),
      }),
    ];
  }

  /** Returns the served resources of which a point has objects that cannot be planned, as those of aggregated APIs. */
  async #unknownKinds({ query, cluster, namespace }: Call, point: Point): Promise<readonly string[]> {
    const { prefix } = this.#reader;
    const known = new Set((await query.objects.resources(point)).map(({ storagePath }) => storagePath));
    const found: string[] = [];
    for (const kind of cluster.kinds) {
      const path = storagePathOf(kind);
      const range = keysUnder(`${prefix}/${path}/${namespace && `${toKey(namespace)}/`}`);
      if (!known.has(path) && (await firstOf(point.span.read(range, point.revision)))) found.push(kind.resource);
    }
    return found;
  }

  #query(cluster: ClusterObjects, namespace: string): PastQuery {
    const { last, catalog, prefix, reveal, recording } = this.#reader;
    const isRecording = recording !== undefined;
    const uidOf = ({ group, plural }: Kind, { key, value }: PastValue): string | undefined => {
      try {
        const plain = reveal({ group, resource: plural }, key, value);
        const [builtIn] = catalog.versionsOf(group, plural);
        const object = builtIn && !isRecording ? decodeUnconverted(builtIn, plain).object : parse(plain);
        return object.metadata?.uid;
      } catch {
        return undefined;
      }
    };
    const live = new ClusterSpan({ last, cluster, prefix, namespace, uidOf });
    const decode: ObjectDecoder = async (place, plain) => {
      // A recording has the objects as they were served, with any fields that this release does not know.
      const decoded = isRecording ? { object: parse(plain), unknown: [] } : decodeUnconverted(place.definition, plain);
      const { object } = decoded;
      const served = { ...decoded, resourceVersion: object.metadata?.resourceVersion };
      if (live.served.has(plain)) return served;
      await followRestores(place, object, cluster);
      if (this.#options.isOther && isKind(place, 'Namespace') && place.name === 'default') await adopt(object, cluster);
      return served;
    };
    return this.#reader.query({ live, decode, isPlain: (value) => live.served.has(value), ...this.#options });
  }
}

const parse = (json: Buffer): KubeObject => readJson(json.toString()) as KubeObject;

/** Every cluster has the namespace `default`, which therefore counts as the same. */
async function adopt({ metadata }: KubeObject, cluster: ClusterObjects): Promise<void> {
  const own = await cluster.find({ kind: 'Namespace', name: 'default' }, '');
  if (metadata !== undefined && typeof own === 'object' && own.uid !== undefined) metadata.uid = own.uid;
}
