/** What controllers read of a kind, besides the metadata without annotations and managedFields. */
export interface SummaryRules {
  /** Top-level fields. */
  readonly fields?: readonly string[];
  /** Top-level maps of which only the keys are kept. */
  readonly keysOf?: readonly string[];
  readonly annotations?: readonly string[];
  /** Selects the few objects that controllers read completely. `text` returns a top-level string. */
  readonly isWhole?: (
    object: { readonly namespace: string; readonly name: string },
    text: (field: string) => string,
  ) => boolean;
}
