import { anyText, isGiven, parseFlags, positive, positives, UsageError } from '../flags.ts';

/** The control planes that can be measured, with their headings. */
export const SIDES = {
  simulated: 'Keelson, simulated nodes',
  keelson: 'Keelson, kubelet clients',
  kubernetes: 'Kubernetes, kubelet clients',
} as const;
export type Side = keyof typeof SIDES;

export interface Options {
  readonly sides: readonly Side[];
  readonly nodes: number;
  readonly pods: number;
  /** The limit for registering the nodes, and for filling. */
  readonly limitMs: number;
  /** The limit for filling through kubelet clients. */
  readonly kubeletLimitMs: number;
  /** Whether two masters serve from the start, each for half of the kubelet clients. */
  readonly isSpread: boolean;
  /** 0: measure the table instead. */
  readonly soakMs: number;
  readonly killEveryMs: number;
  readonly profileFolder: string | undefined;
}

/** The time that a control plane gets to recover from a kill, or to finish a rollout or a deletion. */
export const STEP_TIMEOUT_MS = 120_000;

export const ENVELOPE_HELP = `keelson bench envelope: one master at Kubernetes' full size, beside etcd and Kubernetes' own programs

  npm run bench -- envelope [FLAGS]

  --nodes N             number of nodes (5000)
  --pods N              number of Pods, in Deployments of 100 (150000)
  --sides NAMES         any of ${Object.keys(SIDES).join(', ')} (all; with --soak: simulated)
  --limit SECONDS       time after which filling ends; the later phases use the size that it has reached (900)
  --kubelet-limit SECONDS  the same for the two sides with kubelet clients (--limit)
  --spread              only fill, with two masters that each serve half of the kubelet clients
  --soak MINUTES        instead of the table: run rollouts on all masters, and kill them in turn
  --kill-every MINUTES  the interval between the kills of a soak (3)
  --profile DIR         only fill, and write CPU profiles of the processes of Keelson's master to DIR
`;

const FLAGS = {
  ...positives({ nodes: 5_000, pods: 150_000, limit: 900, soak: 0, 'kill-every': 3 }),
  'kubelet-limit': positive(undefined),
  sides: anyText,
  profile: anyText,
  spread: isGiven,
};

/** Parses the command line. Errors: UsageError. */
export function optionsOf(args: readonly string[]): Options {
  const { values } = parseFlags(args, FLAGS);
  const soakMs = values.soak * 60_000;
  const names = values.sides?.split(',') ?? (soakMs > 0 ? ['simulated'] : Object.keys(SIDES));
  const sides = names.filter((name): name is Side => Object.hasOwn(SIDES, name));
  if (sides.length < names.length) throw new UsageError(`--sides takes ${Object.keys(SIDES).join(', ')}`);
  return {
    sides,
    nodes: Math.ceil(values.nodes),
    pods: Math.ceil(values.pods),
    limitMs: values.limit * 1000,
    kubeletLimitMs: (values['kubelet-limit'] ?? values.limit) * 1000,
    isSpread: values.spread,
    soakMs,
    killEveryMs: values['kill-every'] * 60_000,
    profileFolder: values.profile,
  };
}
