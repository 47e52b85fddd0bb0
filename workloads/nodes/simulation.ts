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
  'ignore-missing',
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
  /** The time from running to ready. */
  readonly readyMs: number;
  /** If false, the Pod never becomes ready. */
  readonly ready: boolean;
  /** The run time and exit code of the main containers; undefined: they follow from each one's command. */
  readonly runMs: number | undefined;
  readonly exitCode: number | undefined;
  /** Pause before the first restart; doubled each time. */
  readonly restartMs: number;
  /** How long the containers take to end when the Pod is deleted. */
  readonly stopMs: number;
  /** The reason why the images cannot be pulled, or undefined if they can. */
  readonly imageError: string | undefined;
  /** Whether the Pod starts without the ConfigMaps and Secrets that it names. */
  readonly ignoresMissing: boolean;
}

/** Returns the behavior that a Pod's annotations set. */
export function behaviourOf({ metadata }: Pod): Behaviour {
  const textOf = (name: string): string | undefined => metadata.annotations?.[`${PREFIX}/${name}`];
  const msOf = (name: string, otherwise: number): number => {
    const seconds = Number(textOf(name) ?? Number.NaN);
    return seconds >= 0 ? Math.min(seconds, MAX_SECONDS) * 1000 : otherwise;
  };
  return {
    startMs: msOf('start-seconds', 300),
    readyMs: msOf('ready-seconds', 0),
    ready: textOf('ready') !== 'false',
    runMs: textOf('run-seconds') === undefined ? undefined : msOf('run-seconds', 1_000),
    exitCode: textOf('exit-code') === undefined ? undefined : Math.trunc(Number(textOf('exit-code'))) || 0,
    restartMs: msOf('restart-seconds', 10_000),
    stopMs: msOf('stop-seconds', 300),
    imageError: textOf('image-error') || undefined,
    ignoresMissing: textOf('ignore-missing') === 'true',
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
