/** Limits of selectors, which a watch keeps and matches with every event. A larger one is rejected with 400. */
export const SELECTOR_LIMITS = {
  /** The requirements of a field selector; the requirements and listed values of a label selector together. */
  maxTerms: 20_000,
  /** The different keys of a label selector, each of which is looked up in every object. */
  maxLabelKeys: 200,
} as const;
