import type { Stream } from './stream.ts';

/** The base-2 logarithm of the initial number of slots. The table doubles when it is half full. */
const FIRST_BITS = 3;
/**
 * Above this size the table halves when only a sixteenth is used, so that a burst does not hold memory for the
 * connection's lifetime.
 */
const KEPT_PLACES = 1024;
/** Spreads consecutive IDs: 2^32 divided by the golden ratio. */
const SPREAD = 0x9e3779b1;
/** Prevents a peer from choosing IDs that all collide. */
const SECRET = Math.floor(Math.random() * 2 ** 32);

/**
 * A hash table of a connection's open streams by ID. Streams come and go with every request, so a Map would be rehashed
 * constantly, and each of its old-generation tables would retain the next until a full garbage collection.
 */
export class OpenStreams {
  /** Linear probing: a stream is in its ID's slot or after it, with no free slot in between. */
  #places: (Stream | undefined)[] = places(FIRST_BITS);
  #shift = 32 - FIRST_BITS;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: number): Stream | undefined {
    return this.#places[this.#find(id)];
  }

  add(stream: Stream): void {
    if (2 * ++this.#size > this.#places.length) this.#resize(this.#shift - 1);
    this.#places[this.#find(stream.id)] = stream;
  }

  remove({ id }: Stream): void {
    const last = this.#places.length - 1;
    let free = this.#find(id);
    if (this.#places[free] === undefined) return;
    this.#size--;
    // Shift the following entries back, unless that would put them before their own slot.
    for (let at = (free + 1) & last; ; at = (at + 1) & last) {
      const stream = this.#places[at];
      if (stream === undefined) break;
      if (((at - this.#placeOf(stream.id)) & last) < ((at - free) & last)) continue;
      this.#places[free] = stream;
      free = at;
    }
    this.#places[free] = undefined;
    if (this.#places.length > KEPT_PLACES && 16 * this.#size < this.#places.length) this.#resize(this.#shift + 1);
  }

  /** Returns a snapshot of the streams, in the order in which they were opened. */
  all(): readonly Stream[] {
    return this.#places.filter((stream) => stream !== undefined).sort((a, b) => a.id - b.id);
  }

  /** Returns the slot that holds, or would hold, the stream with this ID. */
  #find(id: number): number {
    const last = this.#places.length - 1;
    let at = this.#placeOf(id);
    for (;;) {
      const stream = this.#places[at];
      if (stream === undefined || stream.id === id) return at;
      at = (at + 1) & last;
    }
  }

  #placeOf(id: number): number {
    return Math.imul(id ^ SECRET, SPREAD) >>> this.#shift;
  }

  #resize(shift: number): void {
    const before = this.#places;
    this.#shift = shift;
    this.#places = places(32 - shift);
    for (const stream of before) if (stream !== undefined) this.#places[this.#find(stream.id)] = stream;
  }
}

function places(bits: number): (Stream | undefined)[] {
  return new Array<Stream | undefined>(2 ** bits).fill(undefined);
}
