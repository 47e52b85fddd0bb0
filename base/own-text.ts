/**
 * Returns a copy of `text` that shares no memory with it. V8 represents a substring as a pointer into its parent, so a
 * short name that is cut from a request would keep the whole request alive.
 */
export function ownText(text: string): string {
  // Slicing flattens the concatenation into a new string.
  return ` ${text}`.slice(1);
}
