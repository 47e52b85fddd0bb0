import { StateHash } from '../../storage/machine/state-hash.ts';
import { type Archive, firstOf, type Listing } from '../archive.ts';
import { ArchiveError, isDamage } from '../archive-error.ts';
import { entryEnd, isCommand, readMark, readWrites } from '../format/entries.ts';
import type { Base, Segment } from '../format/names.ts';
import { decodeRecord, isSameState, MARK_FIELDS, type Mark } from '../format/records.ts';

/** A state that the store had. The states of a timeline form trees, which branch where two histories diverge. */
export interface State {
  readonly mark: Mark;
  /** The nearest earlier state from which the log leads here. */
  parent: State | undefined;
  /** Whether a segment leads here, even if the state before that segment is unknown. */
  isLogged: boolean;
  /** The objects that end in this state. */
  readonly bases: Base[];
  readonly segments: Segment[];
}

/** Reads a timeline, and returns the states without a successor. It ignores damaged objects. Errors: ArchiveError. */
export async function readLastStates(archive: Archive, listing: Listing): Promise<readonly State[]> {
  const { timeline, bases, segments } = listing;
  const forest = new Forest(listing);
  for (const base of bases) {
    const record = await archive
      .check(timeline, base.name)
      .then(() => firstOf(archive.read(timeline, base.name)))
      .catch(ignoreDamage);
    if (record !== undefined) forest.stateOf(decodeRecord(base.name, record, MARK_FIELDS)).bases.push(base);
  }
  // A heartbeat comes before the segments that continue its state.
  for (const segment of segments.toSorted((a, b) => a.first - b.first || a.index - b.index)) {
    const chunks = await archive.readAll(timeline, segment.name).catch(ignoreDamage);
    if (chunks !== undefined) forest.addSegment(segment, chunks);
  }
  return forest.leaves();
}

/** Throws every error but damage to one object. */
export function ignoreDamage(error: unknown): undefined {
  if (!isDamage(error)) throw error;
  return undefined;
}

class Forest {
  /** Has only the indexes at which an object begins or ends, so that it does not grow with the entries. */
  readonly #byIndex: ReadonlyMap<number, State[]>;

  constructor({ bases, segments }: Listing) {
    const bounds = segments.flatMap(({ first, index }) => [first - 1, first, index]);
    this.#byIndex = new Map([...bases.map(({ index }) => index), ...bounds].map((index) => [index, []]));
  }

  stateOf(mark: Mark): State {
    const states = this.#byIndex.get(mark.index) ?? [];
    const known = states.find((state) => isSameState(state.mark, mark));
    if (known !== undefined) return known;
    const state: State = { mark, parent: undefined, isLogged: false, bases: [], segments: [] };
    states.push(state);
    return state;
  }

  /** The bases, and the segments that begin earlier, must have been added. */
  addSegment(segment: Segment, [record, ...chunks]: readonly Buffer[]): void {
    let parent = chunks[0] && this.#stateBefore(segment, chunks[0]);
    for (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at = entryEnd(chunk, at)) {
        const mark = readMark(chunk, at);
        if (!this.#byIndex.has(mark.index)) continue;
        const state = this.stateOf(mark);
        state.parent ??= parent;
        state.isLogged = true;
        parent = state;
      }
    }
    this.stateOf(decodeRecord(segment.name, record, MARK_FIELDS)).segments.push(segment);
  }

  leaves(): readonly State[] {
    const states = [...this.#byIndex.values()].flat();
    const parents = new Set(states.map(({ parent }) => parent));
    return states.filter((state) => !parents.has(state));
  }

  /** Returns the state from which the first entry of a segment produces its recorded hash. */
  #stateBefore({ name, first }: Segment, chunk: Buffer): State | undefined {
    const next = readMark(chunk, 0);
    const candidates = (this.#byIndex.get(first - 1) ?? [])
      .filter(({ mark }) => mark.term <= next.term && mark.revision <= next.revision)
      .sort((a, b) => b.mark.term - a.mark.term);
    if (isCommand(chunk, 0)) {
      if (candidates.length <= 1) return candidates[0];
      throw new ArchiveError(
        'DIVERGED',
        `${name} may belong to either of two histories, because its first entry has no rows to hash; move it out of the archive to repair the rest`,
      );
    }
    const { rows, isHashed } = readWrites(name, chunk, 0);
    return candidates.find(({ mark }) => {
      const hash = new StateHash();
      hash.value = mark.hash;
      if (isHashed) hash.add(first, rows, 0);
      return hash.value === next.hash;
    });
  }
}
