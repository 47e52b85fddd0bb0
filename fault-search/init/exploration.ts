import type { JsonObject } from '../state/entry.ts';
import { INIT_LIMITS } from './limits.ts';
import { except, type Outcome } from './probe.ts';
import type { Sample } from './project.ts';
import { byRank, RANKS, type Variation, withPartner } from './variations.ts';
import type { Use } from './workload.ts';

/** Variations that are tried in one run. */
export interface Group {
  readonly members: readonly Variation[];
  /** The effects of the group that it was split from, unless that had a problem. */
  readonly seeks?: readonly string[] | undefined;
  /** Whether its only member has been tried alone before. */
  readonly isRepeated?: boolean;
  /** Whether the run sets and reverts its only member, and then those of `nextUpdate`, on an existing sample. */
  readonly isSequence?: boolean;
}

/** A variation that the API server rejected, or with which the program failed. */
export interface Dropped {
  readonly variation: Variation;
  readonly problem: NonNullable<Outcome['problem']>;
}

/**
 * Decides which variations to try next. Likely and authored ones are first tried as updates, which is fastest. Then the
 * sample is created with variations: likely ones alone, and the others in groups, which are split until each new effect
 * and each problem has one cause. The fields of a block are tried once the block itself has worked.
 */
export class Exploration {
  readonly dropped: Dropped[] = [];
  /** The number of variations with a result. */
  tried = 0;
  readonly #sample: JsonObject;
  readonly #jobs: number;
  /** The variations without a result, each with the creations that are lacking because of its block. */
  readonly #open = new Map<Variation, readonly string[]>();
  readonly #found = new Map<Variation, Outcome>();
  readonly #parts: Group[] = [];
  /** The variations that have been tried as updates. */
  readonly #updated = new Set<Variation>();
  #waiting: readonly Variation[] = [];
  /** The number of sequences in progress. */
  #sequences = 0;

  constructor({ object, variations }: Pick<Sample, 'object' | 'variations'>, jobs: number) {
    this.#sample = object;
    this.#jobs = jobs;
    this.#add(variations, []);
  }

  /** The variations without a result, the most promising first. Those within them are not listed. */
  get unreached(): readonly Variation[] {
    return [...this.#open.keys()].sort(byRank);
  }

  /** Returns the next group, if one can be tried now. */
  next(): Group | undefined {
    const first = this.#sorted().find((one) => !this.#needsUpdate(one) || this.#sequences < INIT_LIMITS.sequences);
    const rankOf = ({ members: [member] }: Group): number => (member ? this.#priorityOf(member) : 0);
    const [part] = this.#parts.sort((a, b) => rankOf(a) - rankOf(b) || a.members.length - b.members.length);
    if (part === undefined || (first !== undefined && this.#priorityOf(first) < rankOf(part)))
      return first && this.#gather(first);
    this.#parts.shift();
    if (part.seeks === undefined || except(part.seeks, this.#known()).length > 0) return part;
    for (const member of part.members) this.#pass(member, []);
    return this.next();
  }

  /** Records the result of one member of a sequence. */
  noteUpdate(variation: Variation, outcome: Outcome): void {
    this.#updated.add(variation);
    const works = outcome.problem === undefined;
    if (works) this.note({ members: [variation] }, outcome);
    // It may matter only on creation or deletion, and a problem may come from an earlier member.
    if (!works) this.#parts.push({ members: [variation] });
    else if (outcome.changed.length === 0) this.#waiting = [...this.#waiting, variation];
  }

  /** Returns the variation with which a sequence continues, unless other runs are more promising. */
  nextUpdate(): Variation | undefined {
    const next = this.#sorted().find(
      (one, i) => this.#needsUpdate(one) && (i === 0 || this.#priorityOf(one) < PRIORITIES.rest),
    );
    this.#waiting = this.#waiting.filter((one) => one !== next);
    return next;
  }

  endSequence(): void {
    this.#sequences--;
  }

  /** Records the result of a group. */
  note({ members, isRepeated }: Group, outcome: Outcome): void {
    const [first, ...others] = members;
    if (first === undefined) return;
    const { problem, lacking, isImmutable } = outcome;
    if (others.length > 0) {
      const excused = members.flatMap((member) => this.#open.get(member) ?? []);
      const isHidden = problem !== undefined || isImmutable || except(lacking, excused).length > 0;
      const seeks = except(effectsOf(outcome), this.#known());
      if (isHidden || seeks.length > 0)
        for (const part of split(members, problem?.text))
          this.#parts.push({ members: part, seeks: isHidden ? undefined : seeks });
      else for (const member of members) this.#pass(member, []);
    } else if (problem === undefined) {
      this.#found.set(first, outcome);
      this.#pass(first, lacking);
    } else if (problem.type === 'stuck' && !isRepeated) {
      // A program can be slow by chance: kopf postpones a deletion by a minute if it meets a running timer.
      this.#parts.push({ members, isRepeated: true });
    } else {
      const next = withPartner(first, this.#sample, problem.text) ?? first.otherwise;
      if (next === undefined) {
        this.dropped.push({ variation: first, problem });
        if (this.#open.has(first)) this.tried++;
      } else {
        this.#open.set(next, this.#open.get(first) ?? []);
        this.#parts.push({ members: [next] });
      }
      this.#open.delete(first);
    }
  }

  /** Returns the uses that cover all effects. Of two variations with the same effect, the likelier one is used. */
  uses(): readonly Use[] {
    const known: string[] = [];
    const isCount = ({ type }: Variation): number => Number(type === 'count');
    // Any change may update a workload, but scaling it also tests what becomes of its replicas' objects.
    const found = [...this.#found].sort(([a], [b]) => isCount(b) - isCount(a) || byRank(a, b));
    return found.flatMap(([variation, outcome]) => {
      const fresh = except(effectsOf(outcome), known);
      known.push(...fresh);
      return usesOf(variation, outcome, fresh);
    });
  }

  #known(): readonly string[] {
    return [...this.#found.values()].flatMap(effectsOf);
  }

  #add(variations: readonly Variation[], excused: readonly string[]): void {
    for (const variation of variations) this.#open.set(variation, excused);
    this.#waiting = [...this.#waiting, ...variations];
  }

  #pass(variation: Variation, lacking: readonly string[]): void {
    if (!this.#open.has(variation)) return;
    this.#add(variation.inner(), [...(this.#open.get(variation) ?? []), ...lacking]);
    this.#open.delete(variation);
    this.tried++;
  }

  #sorted(): readonly Variation[] {
    this.#waiting = this.#waiting.toSorted((a, b) => this.#priorityOf(a) - this.#priorityOf(b) || byRank(a, b));
    return this.#waiting;
  }

  #needsUpdate(one: Variation): boolean {
    return (one.isAuthored || one.rank <= RANKS.likely) && !one.isFixed && !this.#updated.has(one);
  }

  /** Lower is earlier: likely fields that the authors use, their other values, and then what only the schema has. */
  #priorityOf(one: Variation): number {
    const isUsed = one.isAuthored || one.type === 'count' || (one.original !== undefined && one.needs.length === 0);
    if (one.rank <= RANKS.likely) return isUsed && this.#open.has(one) ? one.rank : PRIORITIES.likelyInSchema;
    return one.isAuthored && this.#open.has(one) ? Math.min(one.rank, PRIORITIES.passedOn) : PRIORITIES.rest + one.rank;
  }

  #gather(first: Variation): Group {
    const isSequence = this.#needsUpdate(first);
    if (isSequence) this.#sequences++;
    const members = isSequence ? [first] : this.#combine(first);
    this.#waiting = this.#waiting.filter((one) => !members.includes(one));
    return { members, isSequence };
  }

  #combine(first: Variation): readonly Variation[] {
    const size = Math.min(INIT_LIMITS.groupSize, Math.ceil(this.#waiting.length / this.#jobs));
    const members = [first];
    for (const other of first.rank > RANKS.likely ? this.#waiting.filter((one) => !this.#needsUpdate(one)) : [])
      if (members.length < size && members.every((member) => fits(member, other))) members.push(other);
    return members;
  }
}

const PRIORITIES = { likelyInSchema: 5, rest: 10, passedOn: 14 } as const;

/** A write is a different effect on deletion than before it. */
const ON_DELETION = ' on deletion';

const effectsOf = ({ created, changed, deleted }: Outcome): readonly string[] => [
  ...new Set([...changed, ...created, ...deleted.map((write) => write + ON_DELETION)]),
];

function usesOf(variation: Variation, outcome: Outcome, fresh: readonly string[]): readonly Use[] {
  const { changed, created, lacking, grows } = outcome;
  const toggled = fresh.filter((write) => changed.includes(write));
  // The cleanup of its own objects, which reverting it also causes, is no reason to create the sample with it.
  const rest = except(fresh, [...toggled, ...changed.map((write) => write + ON_DELETION)]);
  const isLarger = grows || created.length > 0 || (variation.type === 'count' && !variation.isSmaller);
  const uses: readonly Use[] = [
    { variation, mode: isLarger && lacking.length === 0 ? 'repeat' : 'revert', writes: toggled },
    { variation, mode: lacking.length === 0 ? 'initial' : 'recreate', writes: rest },
  ];
  // A count that is scaled stays at its other value, and would only make the first steps slower.
  return uses.filter(({ writes }) => writes.length > 0).slice(0, variation.type === 'count' ? 1 : 2);
}

/** Reports whether two variations can be in one group. A removal would hide an addition. */
function fits(a: Variation, b: Variation): boolean {
  const isNested = a.path.every((key, i) => key === (b.path[i] ?? key));
  const isAlike = a.isSmaller === b.isSmaller && a.isFixed === b.isFixed;
  return !isNested && isAlike && a.rank >= RANKS.passedOn === b.rank >= RANKS.passedOn;
}

/** Splits a group. The members that an error message names are tried alone. */
function split(members: readonly Variation[], message = ''): readonly (readonly Variation[])[] {
  const text = message.replace(/\[(\d+)\]/g, '.$1').toLowerCase();
  const naming = (nameOf: (one: Variation) => string): readonly Variation[] =>
    members.filter((one) => text.includes(nameOf(one).toLowerCase()));
  const [exact, similar] = [naming(({ path }) => path.join('.')), naming(({ path }) => `.${path.at(-1)}`)];
  const named = exact.length > 0 || similar.length > INIT_LIMITS.parts ? exact : similar;
  const rest = members.filter((member) => !named.includes(member));
  const size = named.length > 0 ? rest.length : Math.ceil(rest.length / INIT_LIMITS.parts);
  const parts = Array.from({ length: INIT_LIMITS.parts }, (_, i) => rest.slice(i * size, (i + 1) * size));
  return [...named.map((one) => [one]), ...parts.filter((part) => part.length > 0)];
}
