import type { RevisionLog } from './revision-log.ts';

type Texts = Readonly<Record<string, string>>;

/** A stored object, with the fields that all kinds have. */
export interface StoredObject {
  readonly apiVersion?: string;
  readonly metadata?: {
    readonly name?: string;
    readonly deletionTimestamp?: string;
    readonly annotations?: Texts;
    readonly finalizers?: readonly string[];
  };
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly status?: Readonly<Record<string, unknown>>;
}

/** One write of an object. */
export interface ObjectChange {
  readonly revision: number;
  /** The path of the resource in the store: `secrets`, `example.com/widgets`. */
  readonly resource: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
  /** Undefined if the write removes the object. */
  readonly object: StoredObject | undefined;
  /** Undefined if the write creates the object. */
  readonly old: StoredObject | undefined;
}

export const CRDS = 'apiextensions.k8s.io/customresourcedefinitions';

/** The history and the present state of some resources, as the store has them. No API server is involved. */
export class ObjectLog {
  readonly #log: RevisionLog;
  readonly #resources: readonly string[];
  readonly #changes: ObjectChange[] = [];
  readonly #latest = new Map<string, ObjectChange>();
  #readThrough = 0;

  constructor(log: RevisionLog, resources: readonly string[]) {
    this.#log = log;
    this.#resources = resources;
  }

  get revision(): number {
    return this.#log.last;
  }

  /** All writes so far, in order. */
  get changes(): readonly ObjectChange[] {
    this.#readOn();
    return this.#changes;
  }

  /** Returns the last write of an object, if the object exists. */
  find(resource: string, namespace: string, name: string): ObjectChange | undefined {
    this.#readOn();
    const change = this.#latest.get(pathOf({ resource, namespace, name }));
    return change?.object && change;
  }

  #readOn(): void {
    while (this.#readThrough < this.#log.last) {
      const revision = ++this.#readThrough;
      for (const { key, value } of this.#log.changesAt(revision) ?? []) {
        const resource = this.#resources.find((one) => key.startsWith(`/registry/${one}/`));
        if (resource === undefined) continue;
        const [name = '', namespace = ''] = key.slice(`/registry/${resource}/`.length).split('/').reverse();
        const path = pathOf({ resource, namespace, name });
        const object = value === undefined ? undefined : (JSON.parse(value) as StoredObject);
        const change = { revision, resource, namespace, name, object, old: this.#latest.get(path)?.object };
        this.#changes.push(change);
        this.#latest.set(path, change);
      }
    }
  }
}

/** Returns the text that identifies an object: `secrets/default/a`. */
export const pathOf = ({ resource, namespace, name }: Pick<ObjectChange, 'resource' | 'namespace' | 'name'>): string =>
  [resource, namespace, name].filter((part) => part !== '').join('/');

/** Applies a write to the objects that exist, by their paths. */
export function applyChange(present: Map<string, ObjectChange>, change: ObjectChange): void {
  if (change.object === undefined) present.delete(pathOf(change));
  else present.set(pathOf(change), change);
}

/** Returns the last write of each object that exists after `changes`. */
export function presentAfter(changes: readonly ObjectChange[]): readonly ObjectChange[] {
  const present = new Map<string, ObjectChange>();
  for (const change of changes) applyChange(present, change);
  return [...present.values()];
}
