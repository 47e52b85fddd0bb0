/** Returns the message of a thrown value, for display. Decisions use typed fields (`tools/messages.mjs`). */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
