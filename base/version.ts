/** The version of this package; the same as in package.json, which a test compares. */
export const VERSION = '0.7.0';

/** The oldest release that runs beside this one. An older cluster must be upgraded to it first. */
export const PREVIOUS_RELEASE = '0.7.0';
