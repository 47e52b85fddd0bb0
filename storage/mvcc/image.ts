/**
 * The checkpoint of a structure stored in large buffers: the raw buffers and JSON-serializable metadata. Only the same
 * code on a machine with the same byte order can restore it.
 */
export interface Image<N, Piece = Uint8Array> {
  readonly numbers: N;
  readonly pieces: readonly Piece[];
}

/** A buffer as it was when its structure was frozen. */
export interface FrozenPiece {
  readonly byteLength: number;
  /** The memory that holds what was overwritten since. */
  readonly undoBytes: number;
  /** Copies the frozen contents to an aligned target. */
  copyTo(target: Uint8Array): void;
  /** Frees the memory of `undoBytes`. The piece cannot be copied afterwards. */
  release(): void;
}

/**
 * A structure that can be checkpointed. Restored pieces are 8-byte aligned, and the structure takes ownership of them.
 */
export interface Imaged<N> {
  /** Returns an image that later changes do not affect. It ends the use of an earlier one. */
  freeze(): Image<N, FrozenPiece>;
  /** Restores an empty structure. Returns false, leaving it unusable, if the image is invalid. */
  restore(image: Image<N>): boolean;
}
