/** Limits of CEL. Source: apiserver pkg/apis/cel/config.go, apiextensions validation.go, cel-go parser options. */
export const CEL_LIMITS = {
  /** Characters of an expression. */
  sourceLength: 100_000,
  /** Nesting of an expression. */
  depth: 250,
  /** Height of the syntax tree, to which chains of operators and fields add. Later passes recurse over it. */
  treeDepth: 1_024,
  /** Parts of a type, which each step of `.map(x, {x: x})` doubles. */
  typeParts: 512,
  /** A longer chain of fields names no variable, type or function. */
  qualifiedNameLength: 64,
  /** Characters that `replace` and `join` may produce. Reading a longer text exceeds the cost limit. */
  textLength: 10_000_000,
  /** Errors that are shown for one expression. */
  reportedProblems: 100,
  /** The cost limit of one evaluation; about a tenth of a second in the real server. */
  evaluationCost: 1_000_000,
  /** The cost limit of all rules of one object. */
  objectCost: 10_000_000,
  /** The cost limit of a webhook's or policy's match conditions. */
  matchConditionsCost: 2_500_000,
  /** The limits on the estimated cost of one rule, and of all rules of a schema. */
  ruleEstimate: 10_000_000,
  schemaEstimate: 100_000_000,
  /** Bytes of a request, by which the size of undeclared data is estimated. */
  requestBytes: 3 * 1024 * 1024,
  messageBytes: 5 * 1024,
} as const;
