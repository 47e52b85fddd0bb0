/** Limits of request bodies. Their size is limited where they are read. */
export const SCHEME_LIMITS = {
  /** Objects and lists inside one another, in JSON, YAML and protobuf; deeper bodies are refused with 400. */
  maxDepth: 512,
  /** Characters of the scalars that aliases add to a YAML document; more is excessive aliasing (400). */
  maxAliasedCharacters: 8 * 1024 * 1024,
  /** Characters that the defaults of a schema add to one object; more is rejected with 413. */
  maxDefaultedCharacters: 16 * 1024 * 1024,
  /** Tokens of one YAML document, which cost about 30 times as much as those of JSON; more is rejected with 400. */
  maxYamlTokens: 1_000_000,
  /** Faults reported of one body; the rest is left out. */
  maxReportedFaults: 100,
  /** Keys and values of all annotations of an object together. Source: Kubernetes TotalAnnotationSizeLimitB. */
  maxAnnotationsBytes: 256 * 1024,
  /** Compiled patterns of CRDs kept; the oldest goes. */
  maxCompiledPatterns: 4096,
  /** Quantities that are kept by their texts, of about 100 characters at most; then they are read anew. */
  knownQuantities: 4096,
  /** Texts of the field sets that objects share; those that no object asked for lately go. */
  sharedFieldSetCharacters: 2 * 1024 * 1024,
  /** A pattern longer than this is refused. */
  maxPatternLength: 8192,
} as const;
