/** Limits and intervals of `keelson chaos init`. */
export const INIT_LIMITS = {
  /** Idle time that ends a step, in addition to the longest pause that the program has shown. */
  quietMs: 1500,
  /** Shares of `--timeout` after which no other environment, and no other variation, is tried. */
  environmentShare: 0.5,
  variationShare: 0.8,
  /** An error lasts if it is logged this often, the last time this long after the program's last new write. */
  errorRepeats: 3,
  errorLateMs: 500,
  /** Samples that are tried if the first one does not work. */
  otherSamples: 3,
  /** Samples of other kinds that are created first. */
  companions: 4,
  /** Variations in one run, and the parts into which a group with an effect is split. */
  groupSize: 32,
  parts: 3,
  /** Switches in a workload that could not be tried. */
  untriedSwitches: 2,
  minNodes: 3,
  maxNodes: 10,
  /** Fields that the summary names in each list, and the length of a reason. */
  shownFields: 8,
  shownLength: 300,
} as const;
