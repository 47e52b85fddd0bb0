import type { CustomResourceDefinition } from '../../apiserver/api/apiextensions/crd-schema.ts';
import { storageDefinitionOf } from '../../apiserver/crd/definitions-of.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { resourcePrefix } from '../../apiserver/store/keys.ts';
import { isKind, type Located } from '../objects.ts';
import type { Fate } from './counts.ts';
import { CUSTOM_RULES, type Difference, RULES, type Rules } from './differences.ts';
import { type ComparedKeys, LaterState, type LaterValue } from './later-state.ts';
import type { StoredPoint } from './stored-point.ts';

/** An object that differs between the point and a later history. */
export interface Compared {
  readonly place: Located;
  readonly fate: Fate;
  readonly isAbsent: boolean;
  /** Undefined if its kind is only counted. */
  readonly rules: Rules | undefined;
  /** Undefined without rules, or if a state cannot be read. */
  readonly difference: Difference | undefined;
}

type Resource = readonly [ResourceDefinition, Rules | undefined];

/** Compares the point with later histories. Methods fail with the errors of the point. */
export class Comparison {
  /** The built-in kinds that have rules. They never wait for the others, nor share memory with them. */
  readonly judged: readonly (readonly [ResourceDefinition, Rules])[];
  readonly #point: StoredPoint;
  readonly #prefix: string;
  #judgedKeys: readonly ComparedKeys[] | undefined;
  #others: { readonly resources: readonly Resource[]; readonly keys: readonly ComparedKeys[] } | undefined;

  constructor(point: StoredPoint, prefix: string) {
    this.#point = point;
    this.#prefix = prefix;
    const builtIns = point.objects.builtIns();
    this.judged = [...RULES].flatMap(([kind, rules]) =>
      builtIns.filter((definition) => definition.kind === kind).map((definition) => [definition, rules] as const),
    );
  }

  /** Extends the comparison to custom resources and to the other built-in kinds, except Events. */
  async includeAllKinds(): Promise<void> {
    const all = await this.#point.objects.resources(this.#point.past.now);
    const resources = all
      .filter(({ storagePath }) => this.judged.every(([judged]) => judged.storagePath !== storagePath))
      .map((definition): Resource => [definition, definition.builtIn ? undefined : CUSTOM_RULES]);
    this.#others = { resources, keys: await this.#readKeys(resources) };
  }

  /** Returns the state to which a history adds its writes. */
  async begin(branchRevision: number | undefined): Promise<LaterState> {
    this.#judgedKeys ??= await this.#readKeys(this.judged);
    const keys = [...this.#judgedKeys, ...(this.#others?.keys ?? [])];
    return new LaterState(keys, { branchRevision, customRoot: this.#others && `${this.#prefix}/` });
  }

  /** Yields the differences of the judged kinds, and then the others, including those of later CRDs. */
  async *differences(later: LaterState, extent: { readonly isComplete: boolean }): AsyncGenerator<Compared> {
    const laterKinds = new Map<string, ResourceDefinition>();
    for await (const compared of this.#compare(this.judged, { later, extent, laterKinds })) {
      const { place, difference } = compared;
      const crd = isKind(place, 'CustomResourceDefinition') && difference?.isDeleted === false && difference.last;
      const definition = crd && storageDefinitionOf(crd as CustomResourceDefinition);
      if (definition) laterKinds.set(definition.storagePath, definition);
      yield compared;
    }
    if (this.#others === undefined) return;
    const known = new Set([...this.judged, ...this.#others.resources].map(([{ storagePath }]) => storagePath));
    const added = [...laterKinds.values()].filter(({ storagePath }) => !known.has(storagePath));
    const resources = [...added.map((definition): Resource => [definition, CUSTOM_RULES]), ...this.#others.resources];
    yield* this.#compare(resources, { later, extent, laterKinds });
  }

  async #readKeys(resources: readonly Resource[]): Promise<readonly ComparedKeys[]> {
    const { objects, past } = this.#point;
    const found: ComparedKeys[] = [];
    for (const [definition, rules] of resources) {
      const revisions = new Map<string, number>();
      for await (const [{ key }, { revision }] of objects.list(definition, '', past.now)) revisions.set(key, revision);
      found.push({ prefix: resourcePrefix(this.#prefix, definition), revisions, rank: rankOf([definition, rules]) });
    }
    return found;
  }

  async *#compare(resources: readonly Resource[], { later, extent, laterKinds }: Pass): AsyncGenerator<Compared> {
    for (const [definition, rules] of resources) {
      // The point's schema would prune the fields that only a later one has.
      const laterDefinition = laterKinds.get(definition.storagePath) ?? definition;
      for (const value of later.under(resourcePrefix(this.#prefix, definition), extent)) {
        const place = this.#point.objects.locateKey(definition, value.key);
        const difference = rules && (await this.#decode(place, value, laterDefinition));
        yield { place, fate: value.fate, isAbsent: value.isAbsent === true, rules, difference };
      }
    }
  }

  async #decode(place: Located, value: LaterValue, definition: ResourceDefinition): Promise<Difference | undefined> {
    const { objects, past } = this.#point;
    const isDeleted = value.fate === 'returned';
    const old = value.fate === 'forgotten' ? undefined : await objects.at(past.now, place);
    if (old !== undefined && old.metadata === undefined) return undefined;
    const last = value.last && (await objects.shown(definition, value.last));
    if (typeof last === 'object') return { old, last, isDeleted };
    return isDeleted && old !== undefined ? { old, last: old, isDeleted } : undefined;
  }
}

interface Pass {
  readonly later: LaterState;
  readonly extent: { readonly isComplete: boolean };
  /** The resources whose CRDs have changed or are new, by their storage paths. */
  readonly laterKinds: ReadonlyMap<string, ResourceDefinition>;
}

function rankOf([definition, rules]: Resource): ComparedKeys['rank'] {
  if (rules === undefined) return 'counted';
  if (!definition.builtIn) return 'custom';
  return isKind({ definition }, 'Pod', 'Secret', 'ReplicaSet') ? 'numerous' : 'judged';
}
