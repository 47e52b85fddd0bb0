/** Limits of request bodies. Their size is limited where they are read. */
export const SCHEME_LIMITS = {
  /** Nesting depth of objects and lists in JSON, YAML and protobuf; deeper bodies are rejected with 400. */
  maxDepth: 512,
  /** Characters of the scalars that aliases add to a YAML document; more is excessive aliasing (400). */
  maxAliasedCharacters: 8 * 1024 * 1024,
  /** Characters that the defaults of a schema add to one object; more is rejected with 413. */
  maxDefaultedCharacters: 16 * 1024 * 1024,
  /** Tokens of one YAML document, which cost about 30 times as much as those of JSON; more is rejected with 400. */
  maxYamlTokens: 1_000_000,
  /** Faults reported for one body; the rest are omitted. */
  maxReportedFaults: 100,
  /** Keys and values of all annotations of an object together. Source: Kubernetes TotalAnnotationSizeLimitB. */
  maxAnnotationsBytes: 256 * 1024,
  /** Cached compiled patterns of CRDs; the oldest is evicted. */
  maxCompiledPatterns: 4096,
  /** Quantities cached by their text, of at most about 100 characters each; beyond this they are parsed again. */
  knownQuantities: 4096,
  /** Characters of the field sets that objects share; those not used recently are evicted. */
  sharedFieldSetCharacters: 2 * 1024 * 1024,
  /** A longer pattern is rejected. */
  maxPatternLength: 8192,
} as const;
