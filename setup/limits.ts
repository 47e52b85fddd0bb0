/** Limits of `keelson setup`. A wait that exceeds one fails, and the command can be repeated. */
export const SETUP_LIMITS = {
  /** A program that only reports something. */
  queryMs: 3 * 60_000,
  /** A program that downloads, joins or starts a service. */
  commandMs: 15 * 60_000,
  /** Another program's use of the package manager. */
  packageLockMs: 15 * 60_000,
  /** The API's return after an update, and after a move, which may need other masters first. */
  apiMs: 2 * 60_000,
  movedApiMs: 30_000,
  /** The approval of a kubelet's certificate. */
  certificateMs: 2 * 60_000,
  /** A write to a new master, which can time out on a slow machine. */
  attempts: 3,
  /** A restore, which downloads the whole store. */
  restoreMs: 6 * 3_600_000,
  /** Only the end of a program's output is kept. */
  outputChars: 256 * 1024,
  /** The lines of output or of a journal that an error quotes. */
  quotedLines: 12,
  /** Reaching the cluster during the checks. */
  reachMs: 15_000,
  /** The node's readiness, which includes pulling images. */
  readyMs: 10 * 60_000,
  /** The first upload of the backup. */
  backupMs: 2 * 60_000,
  /** If a node gets no Pod of a network plugin in this time, the cluster has none. */
  pluginMs: 20_000,
  /** A stopped node counts as ready for less than this. */
  nameMs: 2 * 60_000,
  /** The exit of a killed process. */
  exitMs: 60_000,
  /** The list of a node's Pods. */
  responseBytes: 64 * 2 ** 20,
  /** A token or credentials on standard input. */
  inputChars: 64 * 1024,
  /** The releases beyond the known ones in whose repositories a renewed signing key is sought. */
  laterReleases: 3,
  pollMs: 1_000,
  /** A master with less gets a warning. */
  masterMemoryBytes: 1.7 * 2 ** 30,
} as const;
