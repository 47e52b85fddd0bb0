/**
 * A recording has each resource's changes in order, but those of different resources in the order of their arrival. A
 * dependent's deletion can thus precede its owner's, and after an interruption any change can precede any other.
 */

import { TransformError } from '../../apiserver/store/encryption/transformer.ts';
import type { ArchiveReader } from '../archive/reader.ts';
import { isKind, objectName } from '../objects.ts';
import type { Past } from '../past.ts';
import type { Period } from '../recording/format.ts';
import { includes } from '../recording/notes.ts';
import { resourceText } from '../reports.ts';
import { type KeyRange, type PastValue, type Point, type Span, valueAt } from '../span.ts';
import type { Root } from '../undelete/collect.ts';
import { REQUEST_LIMITS } from './limits.ts';

/** The part of a span in which the order is in doubt. */
interface Part {
  readonly span: Span;
  readonly from: number;
  readonly to: number;
}

/** Finds the state before deletions, whatever the order of their arrival. */
export class ArrivalOrder {
  /** Set once a deletion was found to be recorded after an interruption. */
  wasInterrupted = false;
  readonly #reader: ArchiveReader;
  readonly #past: Past;

  constructor(reader: ArchiveReader, past: Past) {
    this.#reader = reader;
    this.#past = past;
  }

  /** Returns the last root's point, with every object whose deletion may have come after that of a root. Errors: ApiError. */
  async widen(roots: readonly [Root, ...Root[]]): Promise<Point> {
    const [first] = roots;
    const { point, place } = roots.at(-1) ?? first;
    const periods = [...new Set(roots.flatMap((root) => this.#interruptionsAt(root)))];
    this.wasInterrupted ||= periods.length > 0;
    // The namespace controller waits for 5 s before it deletes any content.
    if (periods.length === 0 && roots.length === 1 && isKind(place, 'Namespace')) return point;
    const fromMs = Math.min(this.#timeAfter(first.point) - REQUEST_LIMITS.swapMs, ...periods.map((one) => one.fromMs));
    const toMs = Math.max(0, ...periods.map((one) => (one.toMs ?? 0) + REQUEST_LIMITS.catchUpMs));
    const parts = await this.#partsOf(point, { fromMs, toMs });
    const { span } = point;
    const read = (range: KeyRange): AsyncIterable<PastValue> => this.#lastIntact(parts, range, { isLate: toMs > 0 });
    const widened: Span = {
      source: span.source,
      from: span.from,
      to: span.to,
      read,
      changes: (range, options) => span.changes(range, options),
      timeOf: (revision) => span.timeOf(revision),
      revisionAt: (timeMs) => span.revisionAt(timeMs),
    };
    return { span: widened, revision: point.revision };
  }

  #interruptionsAt({ place, point }: Root): readonly Period[] {
    const timeMs = this.#timeAfter(point);
    return (this.#reader.recording?.unseen ?? []).filter(
      (period) =>
        period.fromMs <= timeMs &&
        timeMs <= (period.toMs ?? 0) + REQUEST_LIMITS.catchUpMs &&
        includes(period, resourceText(objectName(place))),
    );
  }

  /** Returns the time of the change that follows a point. */
  #timeAfter({ span, revision }: Point): number {
    const { all, toMs } = this.#reader.last;
    const inSpan = revision < span.to ? span.timeOf(revision + 1) : undefined;
    return inSpan ?? all.find(({ from }) => from >= revision)?.fromMs ?? toMs;
  }

  /** Returns the parts from `fromMs` to the point, or to `toMs` if that is later. */
  async #partsOf(
    point: Point,
    { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  ): Promise<readonly Part[]> {
    const { last } = this.#reader;
    const parts: Part[] = [];
    for (const entry of last.all) {
      const isBefore = entry.from <= point.revision;
      const hasPoint = isBefore && point.revision <= entry.to;
      if (!hasPoint && (isBefore ? entry.toMs < fromMs : entry.fromMs > toMs)) continue;
      const span = entry.from === last.from ? last : (await this.#past.locate({ revision: entry.from })).span;
      const clamped = (revision = entry.from): number => Math.min(Math.max(revision, entry.from), entry.to);
      const to = clamped(Math.max(point.revision, span.revisionAt(toMs) ?? 0));
      parts.push({ span, from: Math.min(clamped(span.revisionAt(fromMs)), to), to });
    }
    return parts;
  }

  /** If a name is in use again at the end, its deleted object counts only after an interruption. */
  async *#lastIntact(
    parts: readonly Part[],
    range: KeyRange,
    { isLate }: { readonly isLate: boolean },
  ): AsyncGenerator<PastValue> {
    const found = new Map<string, PastValue>();
    const deleted = new Map<string, PastValue>();
    for (const part of parts) {
      const { span, from, to } = part;
      for await (const value of span.read(range, to)) found.set(value.key, await this.#intact(part, value));
      for await (const { key, revision } of from < to ? span.changes(range, { deletionsOnly: true }) : []) {
        const value =
          revision > from && revision <= to ? await valueAt({ span, revision: revision - 1 }, key) : undefined;
        if (value !== undefined) deleted.set(key, await this.#intact(part, value));
      }
    }
    const all = isLate ? new Map([...found, ...deleted]) : new Map([...deleted, ...found]);
    yield* [...all.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Returns the version before an object began to terminate, if that was within the part. */
  async #intact({ span, from }: Part, last: PastValue): Promise<PastValue> {
    let value = last;
    while (value.revision > from && this.#isTerminating(value)) {
      const earlier = await valueAt({ span, revision: value.revision - 1 }, value.key);
      if (earlier === undefined) break;
      value = earlier;
    }
    return value;
  }

  /** A recording encrypts all resources with one key. */
  #isTerminating({ key, value }: PastValue): boolean {
    try {
      const json = this.#reader.reveal({ group: '', resource: 'secrets' }, key, value);
      return (
        json.includes('"deletionTimestamp"') && JSON.parse(json.toString()).metadata?.deletionTimestamp !== undefined
      );
    } catch (error) {
      if (error instanceof TransformError) return false;
      throw error;
    }
  }
}
