const FEW = 16;
const NONE = new Uint32Array(0);

/** A growable list of ids, in insertion order. */
export class IdList {
  #ids = NONE;
  #length = 0;

  /** A view of the current contents. */
  get all(): Uint32Array {
    return this.#ids.subarray(0, this.#length);
  }

  add(id: number): void {
    if (this.#length === this.#ids.length) {
      const longer = new Uint32Array(Math.max(FEW, 2 * this.#length));
      longer.set(this.#ids);
      this.#ids = longer;
    }
    this.#ids[this.#length++] = id;
  }
}
