import { type Availability, BASELINE_FEATURES, type Features, isAvailable } from '../../scheme/features.ts';

/**
 * Rules that many kinds share, such as those for IP addresses, are many calls away from a kind's definition. They ask
 * `serves` instead of taking the features as an argument. Servers in one process may differ, so each sets its own
 * features for the duration of a synchronous call of a kind's function.
 */
let current = BASELINE_FEATURES;

/** Reports whether the server that called the running default, preparation, validation or warning has something. */
export const serves = (availability: Availability): boolean => isAvailable(current, availability);

/** Returns a function that runs `rule` with these features. */
export const servedWith =
  <Arguments extends readonly unknown[], Result>(features: Features, rule: (...all: Arguments) => Result) =>
  (...all: Arguments): Result => {
    const outer = current;
    current = features;
    try {
      return rule(...all);
    } finally {
      current = outer;
    }
  };
