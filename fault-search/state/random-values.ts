import { type Finding, warningIf } from '../finding.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import { differingPaths, ETCD_KEY, type Json, type Path, textAt, titleOf, valueAt } from './entry.ts';
import type { Interval } from './lifetimes.ts';
import { type Groups, type Normal, withoutTimes } from './normalize.ts';
import { REVISION } from './revisions.ts';
import { isContent, isReplaceable } from './severity.ts';

/** A field of an object. */
interface Place {
  readonly object: Normal;
  readonly path: Path;
}

/** Shorter values can be equal by chance. */
const MIN_LENGTH = 6;
/** Identities, which may name a predecessor. */
const INCIDENTAL = /^metadata\.(?!annotations|labels)|uid$/i;

/** Reports whether each run has a value of its own, and the parts that differ are neither words nor small numbers. */
export function isPlainlyRandom(values: readonly (Json | undefined)[]): boolean {
  const tokens = values.map((value) => JSON.stringify(value ?? '').match(/[a-z\d]+/gi) ?? ([] as string[]));
  const own = tokens.map((mine, i) => {
    const others = new Set(tokens.filter((_, k) => k !== i).flat());
    return mine.filter((token) => !others.has(token));
  });
  // Kubernetes' random suffixes have no vowels.
  const isNoWord = (token: string): boolean =>
    token.length >= 5 && /\d|[b-df-hj-np-tv-xz]{5}|[a-z][A-Z]{2}[a-z][A-Z]/.test(token);
  return own.every((mine) => mine.length > 0) && own.flat().some(isNoWord);
}

/** What holds in all baseline runs, after one step, for values that differ in each of them, such as passwords and addresses. */
export class RandomValues {
  readonly #places: readonly Place[];
  /** Pairs of which the second contains the first. */
  readonly #copies: readonly (readonly [Place, Place])[];

  constructor(runs: readonly Groups[]) {
    const names = new Set([...(runs[0]?.values() ?? [])].flat().map(({ entry }) => entry.name));
    const isRandom = (value: string): boolean =>
      value.length >= MIN_LENGTH && withoutTimes(value) === value && value.search(REVISION) < 0 && !names.has(value);
    const allocated = new Set([...(runs[0]?.values() ?? [])].flat().flatMap(({ entry }) => entry.allocated ?? []));
    const found = differingPlaces(runs)
      .map((place) => ({ place, values: runs.map((run) => read(run, place) ?? '') }))
      .filter(({ values }) => new Set(values).size === runs.length && values.every(isRandom))
      .slice(0, RUNNER_LIMITS.maxRandomValues);
    this.#places = found.map(({ place }) => place);
    this.#copies = found.flatMap((source, i) =>
      found
        .filter(({ values }, k) => k > i || values[0] !== source.values[0])
        .filter(({ values }) => source.values.every((value, run) => values[run]?.includes(value)))
        // A list of addresses may be sorted, so one of them can have the same position in a few runs by chance.
        .filter(
          ({ place }) => !allocated.has(source.values[0] ?? '') || !place.path.some((field) => /^\d+$/.test(field)),
        )
        .map(({ place }) => [source.place, place] as const),
    );
  }

  /** Reports values that are absent, and copies that differ. */
  compare(groups: Groups): readonly Finding[] {
    const absent = this.#places.filter((place) => read(groups, place) === '');
    const diverged = this.#copies.filter(([source, copy]) => {
      const [value, text] = [read(groups, source), read(groups, copy)];
      return value && text && !text.includes(value);
    });
    return [
      ...absent.map((place) => findingOf('different', place, 'is empty or absent')),
      ...diverged.map(([{ object, path }, copy]) => {
        const problem = `does not match ${path.join('.')} of ${titleOf(object)}, as it does without faults`;
        return warningIf(!isContent(path), findingOf('diverged', copy, problem));
      }),
    ];
  }

  /**
   * Reports values that have changed, although they stay in the same steps of each baseline run. Outside a Secret that is
   * a warning, because the value may identify the process and not the data.
   */
  findRegenerated(usual: readonly Interval[], actual: Interval): readonly Finding[] {
    const stays = ({ from, to }: Interval, place: Place): boolean => read(from, place) === read(to, place);
    return this.#places
      .filter((place) => (isSecret(place) || !isAssigned(place)) && read(actual.from, place) && read(actual.to, place))
      .filter((place) => !stays(actual, place) && usual.every((interval) => stays(interval, place)))
      .map((place) =>
        warningIf(
          !isSecret(place),
          findingOf('regenerated', place, 'has a new random value, but keeps its value without faults'),
        ),
      );
  }
}

/** Returns the fields that differ between the first two runs, apart from ignored ones. */
function differingPlaces([first, second]: readonly Groups[]): readonly Place[] {
  return [...(first ?? [])].flatMap(([id, [object]]) => {
    const [other] = second?.get(id) ?? [];
    if (object === undefined || other === undefined) return [];
    if (object.kind === ETCD_KEY ? object.entry.lease !== 0n : isReplaceable(object)) return [];
    return differingPaths(object.entry.body, other.entry.body)
      .filter((path) => valueAt(object.body, ...path) !== undefined && !INCIDENTAL.test(path.join('.')))
      .map((path) => ({ object, path }));
  });
}

/** Reports whether a value mentions an address or a generated name, which changes whenever its object is replaced. */
const isAssigned = ({ object, path }: Place): boolean => /<(?!uid>)[a-z-]+>|\*/.test(textAt(object.body, ...path));

const isSecret = ({ object, path }: Place): boolean => object.kind === 'Secret' && path[0] === 'data';

/** Returns the decoded value, or undefined unless exactly one object has the id. */
function read(groups: Groups, place: Place): string | undefined {
  const group = groups.get(place.object.id);
  if (group?.length !== 1) return undefined;
  const text = textAt(group[0]?.entry.body, ...place.path);
  return isSecret(place) || place.path.at(-1) === 'caBundle' ? Buffer.from(text, 'base64').toString('latin1') : text;
}

function findingOf(kind: Finding['kind'], { object, path }: Place, problem: string): Finding {
  const subject = titleOf(object);
  return warningIf(!isContent(path), { kind, subject, text: `${path.join('.')} of ${subject} ${problem}` });
}
