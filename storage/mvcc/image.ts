/**
 * The checkpoint of a structure stored in large buffers: the raw buffers and JSON-serializable metadata. Only the same
 * code on a machine with the same byte order can restore it.
 */
export interface Image<N> {
  readonly numbers: N;
  readonly pieces: readonly Uint8Array[];
}

/**
 * A structure that can be checkpointed. Restored pieces are 8-byte aligned, and the structure takes ownership of them.
 */
export interface Imaged<N> {
  image(): Image<N>;
  /** Restores an empty structure. Returns false, leaving it unusable, if the image is invalid. */
  restore(image: Image<N>): boolean;
}
