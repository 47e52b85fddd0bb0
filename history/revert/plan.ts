import { badRequest, notFound, tooLarge } from '../../apiserver/errors.ts';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { LabelSelector } from '../../apiserver/selectors/label-selector.ts';
import { verbsToRead } from '../access.ts';
import { type Pair, pairsOf } from '../diff.ts';
import { NOT_PREDICTED } from '../harms.ts';
import { PAST_LIMITS } from '../limits.ts';
import { expires, isKind, type Located, type Named, objectName } from '../objects.ts';
import { allowedOf, isSet, momentOf, selectionOf } from '../parameters.ts';
import { type Moment, pointReport } from '../past.ts';
import { authorizedPlace, type PastQuery } from '../query.ts';
import { type Harm, isWrite, type RevertPlan, resourceText } from '../reports.ts';
import { type Point, valueAt } from '../span.ts';
import { Survey } from '../survey.ts';
import { releaseOf } from '../undelete/helm.ts';
import { arrange, type Entry, entryOf } from './arrange.ts';
import { Autoscalers } from './autoscalers.ts';
import { replacedMounts } from './mounted-claims.ts';
import { guardPublishedCas } from './published-cas.ts';
import { type Period, type States, type Step, stepFor } from './step.ts';

export interface RevertRequest {
  /** One object, or undefined for those that the other fields select. */
  readonly named: Named | undefined;
  /** Empty for the whole cluster. */
  readonly namespace: string;
  readonly labels: LabelSelector;
  /** A Helm release in `namespace`, whose objects may be anywhere. */
  readonly release: string | undefined;
  readonly manager: string | undefined;
  /** Undefined for the present. */
  readonly to: Moment | undefined;
  readonly until: Moment | undefined;
  readonly deleteCreated: boolean;
  readonly allowed: readonly Harm[];
  /** Returns the step of an object whose state at the start is not known, although the history seems to have it. */
  readonly stepOfUnrecorded?: (states: States, then: Point) => Step | undefined;
}

/** Errors: ApiError 400. */
export const revertRequestOf = (parameters: URLSearchParams, named: Named | undefined): RevertRequest => ({
  ...selectionOf(parameters),
  named,
  release: parameters.get('release') ?? undefined,
  manager: parameters.get('manager') ?? undefined,
  to: momentOf(parameters, 'to'),
  allowed: allowedOf(parameters),
  deleteCreated: isSet(parameters, 'deleteCreated', 'true'),
});

/**
 * Returns the writes that reverse the changes since a moment, in their order. It writes nothing, and reveals only what
 * a diff would, and the number of other objects that they delete. Errors: ApiError.
 */
export async function planRevert(query: PastQuery, request: RevertRequest): Promise<RevertPlan> {
  const { past } = query;
  const { named, namespace, release, manager, allowed } = request;
  if (release !== undefined && namespace === '') throw badRequest('the parameter release needs a namespace');
  const source = named === undefined ? await Survey.begin(query, namespace) : await authorizeNamed(query, named);
  const then = request.to === undefined ? past.now : await past.locate(request.to);
  const end = request.until === undefined ? past.now : await past.locate(request.until);
  if (end.revision < then.revision) throw badRequest('the end of the changes is before their start');
  const period = { then, end, manager, allowed, autoscalers: new Autoscalers(query, then) };
  const pairs = source instanceof Survey ? surveyed(query, source, request, period) : single(query, source, period);
  const entries: Entry[] = [];
  const notes = new Set<string>();
  let sizeBytes = 0;
  for await (const pair of then.revision === end.revision ? [] : pairs) {
    const states = await statesOf(query, period, pair);
    if (typeof states === 'string') {
      notes.add(`some ${resourceText(objectName(pair.place))} are left out: ${states}`);
      continue;
    }
    if (![states.before, states.after].some((one) => one && isSelected(request, pair.place, one))) continue;
    const planned = request.stepOfUnrecorded?.(states, then) ?? (await stepFor(query, period, states));
    const step = guardPublishedCas(pair.place, planned, { isNamed: named !== undefined });
    if (step.action === 'none' && named === undefined) continue;
    if (step.action === 'delete' && request.deleteCreated && isAutoscaler(pair.place))
      period.autoscalers.deleted.add(pair.place.key);
    const entry = entryOf(states, step);
    sizeBytes += writeJson(entry.report).length;
    if (sizeBytes > PAST_LIMITS.responseBytes)
      throw tooLarge('there are more changes than one revert holds: name a namespace, a selector or a later time');
    entries.push(entry);
  }
  if (entries.length === 0 && request.to !== undefined) await demandNamespace(query, namespace, period);
  const steps = await arrange(query, entries, { ...request, since: then });
  const only = source instanceof Survey ? undefined : source;
  const mounts = await replacedMounts(query, period, {
    namespace: only?.namespace ?? namespace,
    named: only,
    includes: (place, object) => (only ? place.key === only.key : isSelected(request, place, object)),
  });
  if (steps.some(isWrite)) notes.add(NOT_PREDICTED);
  return {
    to: pointReport(then),
    now: pointReport(past.now),
    allowed,
    steps: [...steps, ...mounts],
    notes: [...(source instanceof Survey ? source.notes() : []), ...notes, ...helmNotes(request, entries)],
  };
}

const isAutoscaler = (place: Pick<Located, 'definition'>): boolean => isKind(place, 'HorizontalPodAutoscaler');

/** A mistyped name must not look like a namespace without changes. Errors: ApiError 404. */
async function demandNamespace({ objects, past }: PastQuery, name: string, { then, end }: Period): Promise<void> {
  if (name === '') return;
  for (const point of [past.now, end, then]) if (await objects.namespaceUid(name, point)) return;
  throw notFound({ group: '', resource: 'namespaces' }, name);
}

function helmNotes({ release, namespace }: RevertRequest, entries: readonly Entry[]): readonly string[] {
  if (release !== undefined)
    return entries.length > 0 ? [] : [`the namespace "${namespace}" has no release "${release}" that has changed`];
  return [...new Set(entries.flatMap(({ recordOf }) => recordOf ?? []))].map((id) => {
    const [home, name] = id.split('/');
    return `Helm has changed the release "${name}"; --release ${name} -n ${home} selects all its objects`;
  });
}

async function authorizeNamed(query: PastQuery, named: Named): Promise<Located> {
  const place = await authorizedPlace(query, named, 'list');
  if (expires(place.definition)) throw badRequest(`${named.resource} expire and cannot be reverted`);
  query.past.usesArchive = await query.access.allows('history', place);
  return place;
}

async function* single({ access }: PastQuery, place: Located, { then, end }: Period): AsyncGenerator<Pair> {
  const values = [];
  for (const point of [then, end]) {
    const reached = await Promise.all(verbsToRead(point).map((verb) => access.reaches(verb, place, point)));
    values.push(reached.includes(false) ? undefined : await valueAt(point, place.key));
  }
  const [before, after] = values;
  if ((before ?? after) === undefined) throw notFound(objectName(place), place.name);
  yield { place, before, after };
}

async function* surveyed(
  query: PastQuery,
  survey: Survey,
  { namespace, release }: RevertRequest,
  { then, end }: Period,
): AsyncGenerator<Pair> {
  const { objects } = query;
  const resources = (await objects.resources(end, then)).map((definition) => ({ definition }));
  for (const { definition } of resources.sort((a, b) => Number(isAutoscaler(b)) - Number(isAutoscaler(a)))) {
    const isOutside = namespace !== '' && definition.scope === 'Cluster' && definition !== objects.namespaces;
    if ((isOutside && release === undefined) || !(await survey.mayRead(definition, then))) continue;
    if (!(await survey.reaches(definition, end))) continue;
    const start = (await survey.reaches(definition, then)) ? then : undefined;
    const scope = release === undefined ? namespace : ((await survey.widestScope(definition, then)) ?? namespace);
    yield* pairsOf(query, definition, scope, start, end);
  }
}

function isSelected({ labels, release, namespace }: RevertRequest, place: Located, object: KubeObject): boolean {
  const isOfRelease = release === undefined || releaseOf(place, object) === `${namespace}/${release}`;
  return isOfRelease && labels.matches(object.metadata?.labels ?? {});
}

/** Returns the reason if a version cannot be decoded completely, and so must not be written back. */
async function statesOf({ past, objects }: PastQuery, { end }: Period, pair: Pair): Promise<States | string> {
  const { place } = pair;
  const now = end === past.now ? pair.after : await valueAt(past.now, place.key);
  const found: (KubeObject | undefined)[] = [];
  for (const value of [pair.before, pair.after, now]) {
    const decoded = value && (await objects.decode(place.definition, value));
    if (typeof decoded === 'string') return decoded;
    if (decoded?.unknown.length) return 'this server does not know all their fields';
    const metadata = {
      ...decoded?.object.metadata,
      resourceVersion: decoded?.resourceVersion ?? String(value?.revision),
    };
    found.push(decoded && { ...decoded.object, metadata });
  }
  const [before, after, current] = found;
  return { place, before, after, current };
}
