import type { NodeState } from '../nodes/node-state.ts';

/** The steps in their order, with what each one shows. The names are stable for scripts. */
export const STEPS = {
  nodes: 'the nodes are ready',
  create: 'the API accepts Pods and a Service',
  pull: 'the image is pulled',
  start: 'Pods are scheduled, and start',
  logs: 'their logs can be read',
  network: 'Pods reach Pods on other nodes',
  packets: 'large packets pass between nodes',
  service: 'a Service answers every call',
  dns: 'its name resolves',
  api: 'Pods reach the API',
} as const;
export type StepName = keyof typeof STEPS;

export interface CheckOptions {
  /** Empty for all nodes, of which `sample` get Pods. */
  readonly nodes: readonly string[];
  readonly sample: number;
  readonly image: string;
  readonly pullPolicy: 'Always' | 'IfNotPresent' | 'Never';
  /** How long a Pod may take to start. */
  readonly timeoutMs: number;
}

/** A series of calls from a Pod. `dns` and `api` go through their Services, and the `-server` kinds around them. */
export interface Probe {
  readonly kind: 'pod' | 'packets' | 'service' | 'dns' | 'dns-server' | 'api' | 'api-server';
  /** As the probe's program takes it. */
  readonly address: string;
  /** The node of the called Pod. */
  readonly node?: string | undefined;
}

export interface ProbeResult extends Probe {
  readonly error?: string | undefined;
}

/** A Pod of the cluster that does not run. */
export interface FailingPod {
  /** `NAMESPACE/NAME`. */
  readonly name: string;
  readonly error: string;
}

/** The other Pods of a node. */
export interface Residents {
  readonly hasKubeProxy: boolean;
  /** Whether one has an address of the Pod network, or may be its plugin. */
  readonly showNetwork: boolean;
  readonly failing: readonly FailingPod[];
}

/** How far a Pod of the check has come. The kubelet has not acknowledged an `assigned` one. */
export interface Start {
  readonly stage: 'created' | 'assigned' | 'accepted' | 'pulling' | 'running';
  readonly error?: string | undefined;
}

/** The observations on one node. An absent field was not tried. */
export interface Trial {
  node: NodeState;
  /** Set if the node only serves as the other end of the network's steps. */
  readonly isPartner?: boolean;
  residents?: Residents;
  pull?: { readonly error?: string };
  start?: Start;
  logs?: { readonly error?: string };
  probes?: readonly ProbeResult[];
}

/** The cluster's DNS. It is `waiting` while no node can accept its Pods. */
export type Dns =
  | { readonly state: 'absent' | 'waiting' | 'no-service' }
  | { readonly state: 'starting' | 'down'; readonly pod?: FailingPod | undefined }
  | { readonly state: 'up'; readonly servers: readonly Probe[] };

/** Everything that a report follows from. */
export interface Observations {
  /** All nodes of the cluster. */
  readonly nodes: readonly NodeState[];
  readonly trials: readonly Trial[];
  /** Set if the user has not named the nodes. */
  readonly isSample?: boolean;
  readonly isPaused?: boolean;
  creation?: { readonly error?: string };
  dns?: Dns;
  /** A namespace that the run could not remove. */
  leftover?: string | undefined;
}

/** A likely cause. Its `kind` is stable for scripts; the texts are not. */
export interface Cause {
  readonly kind: string;
  readonly cause: string;
  readonly remedy: string;
  /** The error that was observed, on the first of the nodes. */
  readonly evidence: string;
}

export interface StepReport {
  readonly step: StepName;
  /** `passed` needs at least one success, and no failure. */
  readonly result: 'passed' | 'failed' | 'skipped';
  /** The names of nodes. */
  readonly passed: readonly string[];
  readonly failed: readonly (Cause & { readonly nodes: readonly string[] })[];
  readonly skipped: readonly { readonly reason: string; readonly nodes: readonly string[] }[];
}

/** The JSON of `keelson check`. */
export interface Report {
  /** `skipped` if nothing has failed, but no Pod was started. */
  readonly result: StepReport['result'];
  readonly steps: readonly StepReport[];
  readonly notes: readonly string[];
}

/** The result of one step on one node. */
export type Verdict = 'passed' | Cause | { readonly reason: string };
