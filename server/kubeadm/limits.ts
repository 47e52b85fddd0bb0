/** The limits of an adoption. */
export const ADOPT_LIMITS = {
  /** The members' ports. etcd has the usual ones until the end. */
  clientPort: 2479,
  peerPort: 2480,
  /** The oldest minor release that allocates the addresses of Services as Keelson does, with IPAddress objects. */
  oldestMinor: 33,
  /** How long the kubelet may take to stop the kube-apiserver, and how often its port is tried meanwhile. */
  releaseMs: 3 * 60_000,
  portPollMs: 20,
  /** How long a command waits for the masters to take a step. */
  stepMs: 2 * 60_000,
  /** How long etcdutl may take. */
  restoreMs: 30 * 60_000,
  /** A running kube-apiserver renews its identity Lease every 10 s, and so within this time. */
  identityMs: 15_000,
  /** The largest request and transaction with which an external etcd is probed. Higher limits are asked for. */
  probeBytes: 33 * 1024 * 1024,
  probeOperations: 16_385,
  /** The deadline of a probe, which includes encoding it on a busy machine, and how often it is sent. */
  probeMs: 60_000,
  probeAttempts: 3,
  /** The largest page of etcd's metrics that is read. */
  metricsBytes: 16 * 1024 * 1024,
  /** Small pages keep the load of the check on etcd low. */
  pageObjects: 100,
  pageKeys: 2_000,
  /** How long the servers of a comparison may take to start, and the comparison of all objects. */
  trialReadyMs: 3 * 60_000,
  objectsMs: 4 * 3_600_000,
  progressMs: 10_000,
  concurrentObjects: 4,
  /** The deadline of a request, which allows for a webhook's longest timeout; and its repetitions after a failure. */
  askMs: 40_000,
  askAttempts: 3,
  askPauseMs: 200,
  /** How often something that differs is compared, and the time that the servers' caches get before an aspect's repetition. */
  compareAttempts: 3,
  comparePauseMs: 500,
  /** After so many objects without an answer, the rest of their resource is reported as not compared. */
  failedObjects: 10,
  /** How many tokens of --token-auth-file are tried, and the lifetime of a service account's, which is the shortest. */
  fileTokens: 50,
  tokenSeconds: 600,
  /** How many objects a finding names, and how many fields or other names a list in it has. */
  listedObjects: 3,
  listedNames: 6,
  /** How many objects an export names that an older release reads differently. */
  listedLosses: 50,
} as const;
