/** Flags that spare a test the processes which it does not observe. A founder's flags become the cluster's settings. */

/** Keeps the controllers in the API server, and drops the process of the workload controllers from every start. */
export const WITHOUT_WORKLOADS = '--controllers=*';

/** Overrides `SEVERAL_PROCESSES` for one start, which drops the dispatcher and the second API server. */
export const ONE_PROCESS = '--apiserver-workers=1';

/** Drops the process that proves each new timeline of the archive. */
export const WITHOUT_PROOFS = '--backup-proof-interval=0';
