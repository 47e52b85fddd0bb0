import { tooLarge } from '../../apiserver/errors.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { LabelSelector } from '../../apiserver/selectors/label-selector.ts';
import { shell } from '../../base/shell-word.ts';
import { PAST_LIMITS } from '../limits.ts';
import { type Deletion, isKind, type Located } from '../objects.ts';
import type { Moment } from '../past.ts';
import type { PastQuery } from '../query.ts';
import type { Point } from '../span.ts';
import { Survey } from '../survey.ts';
import { isRecord, isUninstalling, releaseOf } from './helm.ts';
import { hasController, isContainer, isTerminating, isUnfinished } from './item.ts';
import { beforeDeletion } from './restore-point.ts';
import { isRoutine } from './routine.ts';

/** The deletions that an undelete without a name reverses. */
export interface Selection {
  /** Empty for the whole cluster. */
  readonly namespace: string;
  readonly labels: LabelSelector;
  /** Undefined for the start of the live history. */
  readonly since: Moment | undefined;
  readonly until: Moment | undefined;
}

/** A selected object, and the last revision before its deletion began. It holds no span, because those are large. */
export interface Selected {
  readonly place: Located;
  readonly revision: number;
}

/**
 * Returns the objects that a selection covers, among those that the caller may list, oldest deletion first. Of several
 * deletions under one name, the last counts. Errors: ApiError.
 */
export async function select(
  query: PastQuery,
  selection: Selection,
): Promise<{ readonly roots: readonly Selected[]; readonly notes: readonly string[] }> {
  const survey = await Survey.begin(query, selection.namespace);
  const search = new Search(query, survey, selection);
  await search.run();
  return {
    roots: [...search.roots.values()].sort((a, b) => a.revision - b.revision),
    notes: [...survey.notes(), ...search.notes],
  };
}

class Search {
  readonly roots = new Map<string, Selected>();
  readonly notes = new Set<string>();
  readonly #query: PastQuery;
  readonly #survey: Survey;
  readonly #selection: Selection;
  /** The last uninstall of each Helm release, and whether the selection covers its record. */
  readonly #uninstalls = new Map<string, Selected & { readonly isSelected: boolean }>();
  /** The releases to which selected objects belong. */
  readonly #releases = new Set<string | undefined>();
  /** The release of each selected record, by key. */
  readonly #records = new Map<string, string | undefined>();
  /** The revision at which each selected Namespace or CRD was gone. */
  readonly #goneAt = new Map<string, number>();
  #untilRevision = Number.POSITIVE_INFINITY;
  #examined = 0;

  constructor(query: PastQuery, survey: Survey, selection: Selection) {
    this.#query = query;
    this.#survey = survey;
    this.#selection = selection;
  }

  async run(): Promise<void> {
    const { past } = this.#query;
    const { since, until } = this.#selection;
    if (since !== undefined) past.rejectFuture(since);
    if (until !== undefined) this.#untilRevision = (await past.locate(until)).revision;
    await this.#addTerminating();
    await this.#addDeleted();
    for (const [release, record] of this.#uninstalls)
      if (record.isSelected || this.#releases.has(release)) await this.#addRelease(release, record);
  }

  /** An object that a finalizer still holds cannot be restored yet, which the caller must learn. */
  async #addTerminating(): Promise<void> {
    const { past, objects } = this.#query;
    const { now } = past;
    for (const definition of await objects.resources(now)) {
      const { namespace } = this.#selection;
      if (namespace !== '' && definition.scope === 'Cluster' && !isKind({ definition }, 'Namespace')) continue;
      if (!(await this.#survey.mayRead(definition, now))) continue;
      for await (const [place, value] of objects.list(
        definition,
        definition.scope === 'Cluster' ? '' : namespace,
        now,
      )) {
        if (!this.#isInScope(place) || past.isUntil({ ...now, revision: value.revision }, this.#selection.since))
          continue;
        const object = await objects.shown(definition, value);
        if (typeof object !== 'string' && isTerminating(object)) await this.#consider(place, now, object);
      }
    }
  }

  async #addDeleted(): Promise<void> {
    const { past, objects } = this.#query;
    const { since } = this.#selection;
    let { from } = past.live;
    for await (const end of past.spans()) {
      const { span } = end;
      ({ from } = span);
      const deletions: Deletion[] = [];
      for await (const deletion of objects.deletions(end)) {
        const { place, revision } = deletion;
        if (!this.#isInScope(place) || past.isUntil({ span, revision }, since)) continue;
        if (!(await this.#survey.mayRead(place.definition, end))) continue;
        if (++this.#examined > PAST_LIMITS.selectedDeletions)
          throw tooLarge(`more than ${PAST_LIMITS.selectedDeletions} deletions: name a namespace or a later time`);
        deletions.push(deletion);
      }
      for (const { place, revision } of deletions.reverse()) {
        if (this.roots.has(place.key) || this.#isContent(place, revision)) continue;
        const last = { span, revision: revision - 1 };
        if (!(await this.#survey.reaches(place.definition, last))) continue;
        await this.#consider(place, last, (await objects.at(last, place)) ?? {});
      }
      if (past.isUntil({ span, revision: span.from }, since)) return;
    }
    if (from > 1) this.notes.add(past.endText());
  }

  #isInScope(place: Located): boolean {
    const { namespace } = this.#selection;
    return namespace === '' || (isKind(place, 'Namespace') ? place.name : place.namespace) === namespace;
  }

  /** Reports whether an object was deleted with a selected Namespace or CRD, and so comes back with that. */
  #isContent(place: Located, revision: number): boolean {
    return this.#query.objects.containersOf(place).some(({ key }) => {
      const container = this.roots.get(key);
      return container !== undefined && container.revision < revision && revision <= (this.#goneAt.get(key) ?? 0);
    });
  }

  /** `last` is the last point at which the object exists, and `final` its state there. */
  async #consider(place: Located, last: Point, final: KubeObject): Promise<void> {
    const { objects, past } = this.#query;
    const isSelected = this.#selection.labels.matches(final.metadata?.labels ?? {});
    const isUninstall = isUninstalling(place, final);
    if (hasController(final) || !(isSelected || isUninstall)) return;
    const isEnding = (object: KubeObject): boolean => isTerminating(object) || isUninstalling(place, object);
    const point = await beforeDeletion(this.#query, place, { start: last, isEnding });
    if (typeof point === 'string') {
      if (isSelected && last !== past.now) this.notes.add(point);
      return;
    }
    const object = await objects.at(point, place);
    if (object === undefined || point.revision >= this.#untilRevision) return;
    const isKnown = object.metadata !== undefined;
    if (!isUninstall && isKnown && isRoutine(place, object)) return;
    const deleted = last === past.now ? point : last;
    if (!(await this.#isRecent({ ...deleted, revision: deleted.revision + 1 }))) return;
    const release = releaseOf(place, object);
    const { revision } = point;
    if (isUninstall && release !== undefined) {
      if (!this.#uninstalls.has(release)) this.#uninstalls.set(release, { place, revision, isSelected });
      return;
    }
    this.roots.set(place.key, { place, revision });
    this.#releases.add(release);
    if (isRecord(place, object)) this.#records.set(place.key, release);
    if (isContainer(place)) this.#goneAt.set(place.key, last.revision + 1);
  }

  /** Errors: ApiError 410 if the time of the revision is unknown, so that it may be on either side. */
  async #isRecent(point: Point): Promise<boolean> {
    const { past } = this.#query;
    const { since } = this.#selection;
    if (past.isUntil(point, since)) return false;
    if (since === undefined || 'revision' in since) return true;
    const isKnown = (point.span.timeOf(point.revision) ?? point.span.revisionAt(since.timeMs)) !== undefined;
    return isKnown || point.revision > (await past.locate(since)).revision;
  }

  /**
   * Adds a release as it was before its uninstall, in all namespaces. Its records mark it as installed for Helm, so
   * they come back only if the selector matches them, or all its objects.
   */
  async #addRelease(release: string, record: Selected & { readonly isSelected: boolean }): Promise<void> {
    const { past, objects } = this.#query;
    const { revision } = record;
    const point = await past.locate({ revision });
    const members: Located[] = [];
    let isWhole = true;
    for (const definition of await objects.resources(point)) {
      const namespace = await this.#survey.widestScope(definition, point);
      if (namespace === undefined) continue;
      for await (const [place, value] of objects.list(definition, namespace, point)) {
        const object = await objects.shown(definition, value);
        if (typeof object === 'string' || releaseOf(place, object) !== release || hasController(object)) continue;
        // An uninstall keeps some objects, and what they have lost since is not part of it.
        const current = await objects.at(past.now, place);
        const isThere = current !== undefined && current.metadata?.uid === object.metadata?.uid;
        if (isThere && !isTerminating(current) && !isUnfinished(current) && !isRecord(place, object)) continue;
        members.push(place);
        isWhole &&= isRecord(place, object) || this.#selection.labels.matches(object.metadata?.labels ?? {});
      }
    }
    if (isWhole || record.isSelected) {
      // A record that was deleted earlier, as by a revert, describes other objects than those that come back.
      for (const [key, root] of this.roots)
        if (this.#records.get(key) === release && root.revision < revision) this.roots.delete(key);
      for (const place of members) if (!this.roots.has(place.key)) this.roots.set(place.key, { place, revision });
      return;
    }
    const [namespace = '', name = ''] = release.split('/');
    const flags = shell`-n ${namespace} -l owner=helm,name=${name}`;
    this.notes.add(`the selector matches only a part of the Helm release "${name}"; for all of it, use ${flags}`);
  }
}
