import { NOT_PREDICTED } from '../../../apiserver/past/harms.ts';
import { type Affected, type Effect, TOPICS } from '../../../apiserver/past/restore/effects.ts';
import { printable, printableProse } from '../../../base/printable.ts';
import { RECOVERY_LIMITS } from './limits.ts';

/** The forecast as `-o json` prints it. */
export interface ConsequencesSummary {
  readonly effects: readonly Effect[];
  readonly unknown: readonly string[];
}

const LABELS = { volumes: 'Volumes', work: 'Work', nodes: 'Nodes', access: 'Access' } as const;

/** Returns the rows of a plan that present its forecast, by label. */
export function consequenceRows({ effects, unknown }: ConsequencesSummary): Record<string, readonly string[]> {
  const none = unknown.length === 0 ? 'no effect' : 'no known effect';
  const rows = TOPICS.map((topic) => {
    const lines = effects.filter((effect) => effect.topic === topic).flatMap(describeEffect);
    return [LABELS[topic], lines.length === 0 ? [none] : lines] as const;
  });
  return { ...Object.fromEntries(rows), 'Not checked': [...unknown.map(printableProse), NOT_PREDICTED] };
}

function describeEffect({ id, text, advice, count, objects }: Effect): readonly string[] {
  const listed = objects.slice(0, id === 'pod-replaced' ? RECOVERY_LIMITS.listedPods : RECOVERY_LIMITS.listedObjects);
  const more = count - listed.length;
  return [
    `these ${text}. ${advice}:`,
    ...listed.map((object) => `  ${printable(describeObject(object))}`),
    ...(more > 0 ? [`  and ${more} more; see docs/reference/recovery-plan.md#dry-runs for the list`] : []),
  ];
}

const describeObject = ({ kind, namespace, name, detail, command }: Affected): string =>
  `${kind} ${namespace && `${namespace}/`}${name}${detail ? ` (${detail})` : ''}${command ? `: ${command}` : ''}`;
