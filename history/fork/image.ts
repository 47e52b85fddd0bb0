import type { CustomResourceDefinition } from '../../apiserver/api/apiextensions/crd-schema.ts';
import { storageDefinitionOf } from '../../apiserver/crd/definitions-of.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { decodeUnconverted } from '../../apiserver/registry/stored-form.ts';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import type { Release } from '../../apiserver/scheme/releases.ts';
import { objectKey } from '../../apiserver/store/keys.ts';
import { encodeStored } from '../../apiserver/store/served-bytes.ts';
import { UnreadableValue } from '../../apiserver/store/unreadable.ts';
import { builtInResources, unreadableText } from '../../apiserver/store-check/stored-resources.ts';
import { counted } from '../../base/counted.ts';
import { printable } from '../../base/printable.ts';
import { sizeText } from '../../base/size-text.ts';
import { EXIT, ExitError, UsageError } from '../../config/usage-error.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import type { ForkSettings } from '../../workloads/nodes/fork.ts';
import { IGNORE_MISSING } from '../../workloads/nodes/simulation.ts';
import { impliedBy } from './derive.ts';
import { FORK_LIMITS } from './limits.ts';
import { DROPPED_KINDS, makeSafe } from './make-safe.ts';
import { listNames, Survey } from './survey.ts';

/** One object as the fork stores it. */
export interface ForkEntry {
  /** The storage version of its resource. */
  readonly definition: ResourceDefinition;
  readonly json: Buffer;
}

/** The safe objects of a source, and what follows from them. Any number of forks can start from it. */
export interface ForkImage extends Omit<ForkSettings, 'caPem'> {
  /** By their keys in the fork's store. */
  readonly entries: ReadonlyMap<string, ForkEntry>;
  /** The source's release, if it is known, and the nearest one that Keelson serves. */
  readonly sourceRelease: string | undefined;
  readonly release: Release;
  /** The values of --service-cluster-ip-range and --service-node-port-range. */
  readonly serviceRanges: string | undefined;
  readonly nodePorts: string;
  readonly hasReplacedSecrets: boolean;
  /** What could not be copied from the source. */
  readonly gaps: readonly string[];
  /** The gaps, and what the fork does not call or run. They are safe to print. */
  readonly notes: readonly string[];
}

/** Returns the image of a cluster without objects, which serves the release that is nearest to `release`. */
export function emptyImage(release: string | undefined): ForkImage {
  return { ...new Survey().conclude(release), entries: new Map(), hasReplacedSecrets: false, gaps: [] };
}

const LOST_CLAIMS = 'Claims whose PersistentVolume is left out become Lost, and their new Pods stay pending.';

/** Collects the objects of a source. Every object passes `makeSafe` here, whatever its source. */
export class ImageBuilder {
  /** The source's release, if the source states it. */
  release: string | undefined;
  /** Whether the source is a saved fork or a recording without the values of its Secrets. */
  hadReplacedSecrets = false;
  readonly gaps: string[] = [];
  /** The CRDs that the source serves. */
  readonly crds: { readonly spec: CustomResourceDefinition['spec']; readonly definition: ResourceDefinition }[] = [];
  readonly #keepsSecrets: boolean;
  readonly #kinds = new Map([...builtInResources().values()].map(([one]) => [`${one.group}/${one.kind}`, one]));
  readonly #entries = new Map<string, ForkEntry>();
  readonly #survey = new Survey();
  /** The number of objects with each problem. */
  readonly #problems = new Map<string, number>();
  /** The resources that are left out, by reason. */
  readonly #skipped = new Map<string, readonly string[]>();
  /** The kinds of which objects are missing. */
  readonly #incomplete = new Set<string | undefined>();
  /** The objects that others imply, by their keys. */
  readonly #implied = new Map<string, { readonly definition: ResourceDefinition; readonly object: KubeObject }>();
  readonly #memory = planMemory(memoryLimitBytes());
  #sizeBytes = 0;

  constructor({ keepsSecrets }: { readonly keepsSecrets: boolean }) {
    this.#keepsSecrets = keepsSecrets;
  }

  /** Returns the resources that are copied: the built-in ones, and those of the CRDs that were added so far. */
  resources(): readonly ResourceDefinition[] {
    return [...this.#kinds.values()].filter(isCopied);
  }

  find(group: string, kind: string): ResourceDefinition | undefined {
    return this.#kinds.get(`${group}/${kind}`);
  }

  /** Adds an object in any form that an API server stores. Errors: UsageError if the source is too large. */
  add(definition: ResourceDefinition, value: Buffer): void {
    if (!isCopied(definition)) return;
    try {
      this.#add(definition, value);
    } catch (error) {
      this.skip(definition, unreadableText(error));
    }
    if (this.#sizeBytes > FORK_LIMITS.imageBytes)
      throw new UsageError(`the source has more than ${FORK_LIMITS.imageBytes} bytes of objects`);
    const { limitBytes, stateBytes } = this.#memory;
    if (this.#sizeBytes > stateBytes)
      throw new ExitError(
        EXIT.failure,
        `a fork keeps its objects in memory, and they need more than the ${sizeText(stateBytes)} that the memory limit of ${sizeText(limitBytes)} leaves for them. Raise the limit`,
      );
  }

  /** Records that one object is left out. */
  skip(definition: ResourceDefinition | undefined, reason: string): void {
    this.#incomplete.add(definition?.kind);
    this.#count(`left out${definition ? ` of ${definition.plural}` : ''}: ${reason}`);
  }

  /** Records that a whole resource is left out. `which` completes "Resources that". */
  skipAll({ kind, plural }: Pick<ResourceDefinition, 'kind' | 'plural'>, which: string): void {
    this.#incomplete.add(kind);
    this.#skipped.set(which, [...(this.#skipped.get(which) ?? []), plural]);
  }

  /** Records that objects of a resource may be missing, for a reason that `gaps` has. */
  markIncomplete({ kind }: Pick<ResourceDefinition, 'kind'>): void {
    this.#incomplete.add(kind);
  }

  /** Errors: UsageError if there is no object. */
  finish(): ForkImage {
    const problems = [...this.#problems].map(([text, count]) => `${counted(count, 'object')} ${text}.`);
    const skipped = [...this.#skipped].map(
      ([which, names]) => `Resources that ${which} are left out: ${names.toSorted().join(', ')}.`,
    );
    const lost = this.#incomplete.has('PersistentVolume') ? [LOST_CLAIMS] : [];
    const gaps = [...this.gaps, ...lost, ...this.#derive(), ...skipped, ...problems];
    if (this.#entries.size === 0)
      throw new UsageError(
        printable(['the source has no Kubernetes objects; check --etcd-prefix.', ...gaps].join(' ')),
      );
    if (this.#incomplete.size > 0) this.#bridgeGaps();
    const { notes, ...facts } = this.#survey.conclude(this.release);
    return {
      ...facts,
      entries: this.#entries,
      hasReplacedSecrets: !this.#keepsSecrets || this.hadReplacedSecrets,
      gaps,
      notes: [this.#secretsNote(), ...notes, ...gaps].map(printable),
    };
  }

  #secretsNote(): string {
    if (!this.#keepsSecrets)
      return 'The values of Secrets are replaced. Other objects can hold sensitive data too, and are not changed.';
    return this.hadReplacedSecrets
      ? 'The values of Secrets are replaced, because the source was saved without them.'
      : 'Secrets have their real values.';
  }

  #add(definition: ResourceDefinition, value: Buffer): void {
    const { object, unknown } = decodeUnconverted(definition, value);
    const { namespace = '', name = '' } = object.metadata ?? {};
    if (name === '' || `${namespace}${name}`.includes('/') || (namespace === '') !== (definition.scope === 'Cluster'))
      throw new UnreadableValue('the name or the namespace is invalid');
    if (definition.builtIn) {
      if (!makeSafe(object, { keepsSecrets: this.#keepsSecrets })) return;
      this.#survey.see(object);
      for (const implied of impliedBy(object)) this.#imply(implied, object);
      if (object.kind === 'CustomResourceDefinition') this.#define(object as CustomResourceDefinition);
    }
    if (unknown.length > 0) this.#count(`of ${definition.plural} without the fields that Keelson does not know`);
    const json = encodeStored(object);
    this.#sizeBytes += json.length;
    this.#entries.set(objectKey('/registry', definition, namespace, name), { definition, json });
  }

  #imply(implied: KubeObject, { metadata: { uid, creationTimestamp } = {} }: KubeObject): void {
    const { apiVersion = '', kind = '', metadata = {} } = implied;
    const definition = this.find(apiVersion.split('/').at(-2) ?? '', kind);
    if (definition === undefined) return;
    const object = { ...implied, metadata: { ...metadata, uid: `${definition.plural}-of-${uid}`, creationTimestamp } };
    this.#implied.set(objectKey('/registry', definition, metadata.namespace ?? '', metadata.name ?? ''), {
      definition,
      object,
    });
  }

  /** Adds the implied objects of incomplete kinds, and returns a note. Of other kinds, the source lacks them too. */
  #derive(): readonly string[] {
    const names: string[] = [];
    for (const [key, { definition, object }] of this.#implied) {
      if (this.#entries.has(key) || !this.#incomplete.has(definition.kind)) continue;
      this.add(definition, Buffer.from(`${writeJson(object)}\n`));
      names.push(`${definition.kind} ${object.metadata?.name}`);
    }
    return names.length === 0
      ? []
      : [
          `Objects that are derived from their Pods and claims, and may lack settings: ${listNames([...new Set(names)])}.`,
        ];
  }

  #define(crd: CustomResourceDefinition): void {
    const isAccepted = Boolean(crd.status.acceptedNames.kind);
    // A CRD that was written into a saved fork by hand has no status yet.
    const definition = storageDefinitionOf(
      isAccepted ? crd : { ...crd, status: { ...crd.status, acceptedNames: crd.spec.names } },
    );
    if (definition === undefined) return;
    const rival = this.find(definition.group, definition.kind);
    if (rival !== undefined && (rival.builtIn || !isAccepted)) return;
    this.#kinds.set(`${definition.group}/${definition.kind}`, definition);
    if (isAccepted) this.crds.push({ spec: crd.spec, definition });
  }

  #count(problem: string): void {
    this.#problems.set(problem, (this.#problems.get(problem) ?? 0) + 1);
  }

  /** Keeps the garbage collector from deleting the dependents of missing objects, and Pods from waiting for Secrets. */
  #bridgeGaps(): void {
    const lacksSources = this.#incomplete.has('Secret') || this.#incomplete.has('ConfigMap');
    for (const [key, { definition, json }] of this.#entries) {
      const isMarked = lacksSources && definition.builtIn && definition.kind === 'Namespace';
      if (!isMarked && ![...this.#incomplete].some((kind) => json.includes(`"kind":"${kind}"`))) continue;
      const object: KubeObject = decodeUnconverted(definition, json).object;
      const { metadata = {} } = object;
      if (isMarked) metadata.annotations = { ...metadata.annotations, [IGNORE_MISSING]: 'true' };
      const owners = metadata.ownerReferences?.filter(({ kind }) => !this.#incomplete.has(kind)) ?? [];
      if (owners.length > 0) metadata.ownerReferences = owners;
      else delete metadata.ownerReferences;
      this.#entries.set(key, { definition, json: encodeStored(object) });
    }
  }
}

const isCopied = ({ builtIn, kind }: ResourceDefinition): boolean => !builtIn || !DROPPED_KINDS.includes(kind);
