import type { Pod } from '../../apiserver/api/core/pod.ts';
import { parseQuantity } from '../../apiserver/scheme/quantity.ts';

/**
 * The annotations by which a Pod controls its simulation, and their defaults. They can also be set in the template of a
 * workload.
 */
export const PREFIX = 'simulation.keelson';

/** Their names, after the prefix. */
export const SETTINGS: readonly string[] = [
  'start-seconds',
  'ready-seconds',
  'ready',
  'run-seconds',
  'exit-code',
  'restart-seconds',
  'stop-seconds',
  'image-error',
  'cpu',
  'memory',
  'shared-cpu',
  'logs',
];

/** On a Node: `off` kills it, anything else or no annotation brings it back. */
export const POWER = `${PREFIX}/power`;

export interface Behaviour {
  /** The time from the node noticing the Pod until its containers run. */
  readonly startMs: number;
  /** From running to ready. */
  readonly readyMs: number;
  /** False: never ready. */
  readonly ready: boolean;
  /** Until the containers end by themselves; undefined: they do not. */
  readonly runMs: number | undefined;
  readonly exitCode: number;
  /** Pause before the first restart; doubled each time. */
  readonly restartMs: number;
  /** How long the containers take to end when the Pod is deleted. */
  readonly stopMs: number;
  /** Why the images cannot be pulled; undefined: they can. */
  readonly imageError: string | undefined;
}

/**
 * Returns a Pod's behavior. By default, containers that restart on exit run forever, and those of Jobs succeed after a
 * second.
 */
export function behaviourOf({ metadata, spec }: Pod): Behaviour {
  const textOf = (name: string): string | undefined => metadata.annotations?.[`${PREFIX}/${name}`];
  const msOf = (name: string, otherwise: number): number => {
    const seconds = Number(textOf(name) ?? Number.NaN);
    return seconds >= 0 ? Math.min(seconds, MAX_SECONDS) * 1000 : otherwise;
  };
  const runsForEver = (spec.restartPolicy ?? 'Always') === 'Always' && textOf('run-seconds') === undefined;
  return {
    startMs: msOf('start-seconds', 300),
    readyMs: msOf('ready-seconds', 0),
    ready: textOf('ready') !== 'false',
    runMs: runsForEver ? undefined : msOf('run-seconds', 1_000),
    exitCode: Math.trunc(Number(textOf('exit-code') ?? 0)) || 0,
    restartMs: msOf('restart-seconds', 10_000),
    stopMs: msOf('stop-seconds', 300),
    imageError: textOf('image-error') || undefined,
  };
}

/** The load of a Pod, in thousandths of a core and of a byte; undefined where no annotation sets it. */
export interface Load {
  readonly cpu: number | undefined;
  readonly memory: number | undefined;
  /** The load of all Pods of the same owner together. */
  readonly sharedCpu: number | undefined;
}

export function loadOf({ metadata }: Pod): Load {
  const amountOf = (name: string): number | undefined => {
    const quantity = parseQuantity(metadata.annotations?.[`${PREFIX}/${name}`] ?? '');
    return quantity === undefined || quantity.nanos < 0n ? undefined : Number(quantity.nanos / 1_000_000n);
  };
  return { cpu: amountOf('cpu'), memory: amountOf('memory'), sharedCpu: amountOf('shared-cpu') };
}

const MAX_SECONDS = 30 * 24 * 3600;
