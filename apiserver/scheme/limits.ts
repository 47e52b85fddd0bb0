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
  /** The texts of the patterns whose programs are cached. */
  patternsBytes: 2 * 1024 * 1024,
  /** The cache of parsed quantities. */
  quantitiesBytes: 1024 * 1024,
  /** The field sets that objects share, and the estimated size of a set for each character of its JSON. */
  fieldSetsBytes: 8 * 1024 * 1024,
  fieldSetBytesPerCharacter: 6,
  /** A longer pattern is rejected. */
  maxPatternLength: 8192,
} as const;
