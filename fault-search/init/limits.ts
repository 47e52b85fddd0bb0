/** Limits and intervals of `keelson chaos init`. */
export const INIT_LIMITS = {
  /** Idle time that ends a step, in addition to the longest pause that the program has shown. */
  quietMs: 1500,
  /** Idle time after which a pending Pod counts as stuck. */
  pendingMs: 5000,
  /** Idle time after which a child counts as not repaired. It is well below the default of `--recovery-time`. */
  repairMs: 6000,
  /** Shares of `--timeout` after which no other environment, and no other variation, is tried. */
  environmentShare: 0.5,
  variationShare: 0.7,
  /** An error lasts if it is logged this often, the last time this long after the program's last new write. */
  errorRepeats: 3,
  errorLateMs: 500,
  /** Samples that are tried if the first one does not work, in all and at a time. */
  otherSamples: 9,
  samplesAtOnce: 3,
  /** Samples of other kinds that are created first. */
  companions: 4,
  /** Variations in one run, and the parts into which a group with an effect is split. */
  groupSize: 32,
  parts: 3,
  /** Runs at a time that set and revert one variation after another. */
  sequences: 4,
  /** Variations that get steps of their own. Each step makes every run of the search longer. */
  usedVariations: 8,
  /** Children that are edited and deleted in probe runs, and in the workload. */
  triedChildren: 4,
  usedChildren: 2,
  /** Switches in a workload that could not be tried. */
  untriedSwitches: 2,
  minNodes: 3,
  maxNodes: 10,
  /** Fields that the summary names in each list, and the length of a reason. */
  shownFields: 8,
  shownLength: 300,
} as const;
