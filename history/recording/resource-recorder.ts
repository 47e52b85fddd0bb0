import { hash } from 'node:crypto';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import { objectPath, toKey } from '../../apiserver/store/keys.ts';
import { OutOfStep } from '../../backup/mirror.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import type { Kind } from '../../kube-client/kinds.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { NO_RESPONSE, type RecordedCluster, type WatchEvent } from './cluster.ts';
import { type Copy, recordWrite, type Write } from './copy.ts';
import type { Lapse } from './coverage.ts';
import { type Omissions, POSITIONS_PREFIX, type Position } from './format.ts';
import { RECORDING_LIMITS } from './limits.ts';
import { recordedForm } from './omissions.ts';

export interface ResourceParts {
  readonly cluster: RecordedCluster;
  readonly copy: Copy;
  readonly clock: Clock;
  readonly omissions: Omissions;
  /** Set if the objects in the copy must all be written again. */
  readonly isReplacing: boolean;
  onLost(lapse: Lapse, status: number): void;
  /** Called whenever a watch opens, and after each change. */
  onWatching(): void;
  onChange(): void;
}

/** An object in its recorded form, and its key. */
type Entry = readonly [key: string, object: StoredObject];

const LEASES = 'leases.coordination.k8s.io';
const GONE = 410;
/** After these, a list of the present would fail too. */
const LASTING = [401, 403, 404, 429, NO_RESPONSE];
const REASONS: Readonly<Record<number, string>> = {
  401: 'the credentials were rejected',
  403: 'the user may not list and watch them',
  404: 'they were not served',
  [GONE]: 'the cluster no longer had those changes',
  [NO_RESPONSE]: 'the API server did not respond',
};

/** Reports whether a resourceVersion precedes another of the same resource. Only decimal ones can be compared. */
export const isEarlier = (a: string, b: string): boolean => /^\d+ \d+$/.test(`${a} ${b}`) && BigInt(a) < BigInt(b);

/** Keeps one resource of the copy equal to the cluster's, by a list and a watch. Each event becomes one revision. */
export class ResourceRecorder {
  /** Discovery may replace it with another version of the resource. */
  kind: Kind;
  readonly #parts: ResourceParts;
  readonly #prefix: string;
  /** Only for Leases: the content of each in the copy. The next renewal of one that was evicted is recorded. */
  readonly #leases: BoundedMap<string> | undefined;
  #isReplacing: boolean;
  /** The resourceVersion from which a watch continues, or '' if a list is needed; and the one that the copy has. */
  #version: string;
  #savedVersion: string;
  /** Set after any time in which the cluster may have been restored. */
  #isInDoubt = true;
  /** When the resource was last known to be current, by the wall clock. */
  #seenMs: number;

  constructor(kind: Kind, { prefix, version }: Position, parts: ResourceParts) {
    this.kind = kind;
    this.#parts = parts;
    this.#prefix = prefix;
    this.#leases = kind.resource === LEASES ? new BoundedMap(RECORDING_LIMITS.leaseBytes) : undefined;
    this.#isReplacing = parts.isReplacing;
    this.#savedVersion = version;
    this.#version = version;
    this.#seenMs = parts.clock.wallMs();
  }

  /** Records until the signal aborts. Errors: OutOfStep; those of the copy's reads. */
  async run(signal: AbortSignal): Promise<void> {
    const { copy, clock, onLost } = this.#parts;
    const { retryMs, maxRetryMs } = RECORDING_LIMITS;
    for (let failures = 0; !signal.aborted; ) {
      const startMs = clock.nowMs();
      try {
        await this.#follow(signal);
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof StatusError)) throw error;
        const { status, message } = error;
        const reason = REASONS[status] ?? `the API server responded with ${status}`;
        // An expired watch is routine, unless it keeps happening.
        const failure = status === GONE && failures === 0 ? undefined : message;
        onLost({ fromMs: this.#seenMs, reason, failure }, status);
        this.#isInDoubt = true;
        if (status === GONE) this.#version = '';
        failures++;
      }
      await copy.settled();
      await sleep(clock, startMs + Math.min(retryMs * 2 ** failures, maxRetryMs) - clock.nowMs(), signal);
    }
  }

  /** Returns the write that saves the position, if that has moved since the last one. */
  savePosition(): readonly Write[] {
    if (this.#savedVersion === this.#version) return [];
    this.#savedVersion = this.#version;
    return [positionWrite(this.kind.resource, { prefix: this.#prefix, version: this.#version })];
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { cluster, copy, clock, onWatching } = this.#parts;
    if (this.#version !== '' && this.#isInDoubt && !(await this.#verify(signal))) this.#version = '';
    if (this.#version === '') await this.#list(signal);
    this.#isInDoubt = false;
    await cluster.watch(this.kind, {
      version: this.#version,
      signal,
      onOpen: () => {
        this.#seenMs = clock.wallMs();
        onWatching();
      },
      onEvent: (event) => {
        this.#seenMs = clock.wallMs();
        this.#apply(event);
        return !copy.isBusy;
      },
    });
    this.#seenMs = clock.wallMs();
  }

  /**
   * Compares the copy with the cluster as of the copy's position. After a restore, a watch from there could continue
   * another history without an error. Returns false if the cluster does not have that state.
   */
  async #verify(signal: AbortSignal): Promise<boolean> {
    const unlisted = await this.#parts.copy.keys(this.#prefix);
    let differs = false;
    try {
      for await (const page of this.#parts.cluster.pages(this.kind, { version: this.#version, signal })) {
        if (page.version !== this.#version) return false;
        const changed = await this.#findChanged(this.#recorded(page.objects), unlisted);
        differs ||= changed.length > 0;
      }
    } catch (error) {
      if (error instanceof StatusError && !LASTING.includes(error.status)) return false;
      throw error;
    }
    if (differs || unlisted.size > 0) throw new OutOfStep(`the cluster has another history of ${this.kind.resource}`);
    return true;
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { cluster, copy } = this.#parts;
    const unlisted = await copy.keys(this.#prefix);
    let version = '';
    copy.commit(this.savePosition());
    for await (const page of cluster.pages(this.kind, { version: '', signal })) {
      version ||= page.version;
      const changed = await this.#findChanged(this.#recorded(page.objects), unlisted);
      await copy.commitAll(changed.map(([key, object]) => copy.objectWrite(key, object)));
      await copy.settled();
    }
    await copy.commitAll([...unlisted].map((key) => ({ key })));
    if (version === '') throw new StatusError(NO_RESPONSE, 'the list has no resourceVersion');
    this.#isReplacing = false;
    this.#version = version;
    copy.commit(this.savePosition());
  }

  /** Returns the entries that the copy does not have in this form, and removes the keys of all from `unlisted`. */
  async #findChanged(entries: readonly Entry[], unlisted: Set<string>): Promise<readonly Entry[]> {
    const { copy } = this.#parts;
    const isChanged = await Promise.all(
      entries.map(async ([key, object]) => {
        const old = unlisted.delete(key) && !this.#isReplacing ? await copy.object(key) : undefined;
        const content = this.#contentOf(object);
        this.#leases?.set(key, content);
        if (old === undefined) return true;
        const { uid, resourceVersion = '' } = object.metadata;
        if (old.metadata.uid === uid && isEarlier(resourceVersion, old.metadata.resourceVersion ?? ''))
          throw new OutOfStep(`one of the ${this.kind.resource} went back to an earlier version`);
        return this.#contentOf(old) !== content;
      }),
    );
    return entries.filter((_, i) => isChanged[i]);
  }

  #apply({ type, object: seen }: WatchEvent): void {
    const { copy, onChange } = this.#parts;
    const [[key, object] = []] = type === 'BOOKMARK' ? [] : this.#recorded([seen]);
    this.#version = seen.metadata.resourceVersion ?? '';
    if (key === undefined || !object || (type === 'MODIFIED' && this.#isRenewal(key, object))) return;
    if (type === 'DELETED') this.#leases?.delete(key);
    else this.#leases?.set(key, this.#contentOf(object));
    copy.commit([type === 'DELETED' ? { key } : copy.objectWrite(key, object), ...this.savePosition()]);
    onChange();
  }

  #isRenewal(key: string, object: StoredObject): boolean {
    return this.#leases !== undefined && this.#leases.get(key) === this.#contentOf(object);
  }

  /** Returns the keys and the recorded forms of the objects that are not left out. */
  #recorded(objects: readonly StoredObject[]): readonly Entry[] {
    return objects.flatMap((seen) => {
      const object = recordedForm(seen, this.#parts.omissions);
      const { namespace = '', name } = seen.metadata;
      return object === undefined ? [] : [[this.#prefix + toKey(objectPath(namespace, name)), object] as const];
    });
  }

  /** Returns a text that is equal for two versions between which nothing is recorded. */
  #contentOf(object: StoredObject): string {
    const { uid, resourceVersion } = object.metadata;
    return this.#leases === undefined ? `${uid} ${resourceVersion}` : hash('sha256', withoutRenewal(object), 'base64');
  }
}

export const positionWrite = (resource: string, position: Position): Write =>
  recordWrite(POSITIONS_PREFIX + resource, position);

function withoutRenewal({ metadata, spec }: StoredObject): string {
  return writeJson([
    { ...metadata, resourceVersion: '', managedFields: [] },
    { ...(spec as object), renewTime: '' },
  ]);
}
