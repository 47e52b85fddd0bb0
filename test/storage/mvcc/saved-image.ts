import type { FrozenPiece, Image } from '../../../storage/mvcc/image.ts';

/** Returns a frozen image as a start reads it from a file. */
export function saved<N>({ numbers, pieces }: Image<N, FrozenPiece>): Image<N> {
  const copyOf = (piece: FrozenPiece): Uint8Array => {
    const bytes = new Uint8Array(piece.byteLength);
    piece.copyTo(bytes);
    return bytes;
  };
  return { numbers: JSON.parse(JSON.stringify(numbers)) as N, pieces: pieces.map(copyOf) };
}
