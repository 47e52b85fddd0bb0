import { printable, printableProse } from '../../../base/printable.ts';
import { NOT_PREDICTED } from '../../../history/harms.ts';
import type { KindCount } from '../../../history/recovery/counts.ts';
import { type Affected, type Effect, kindText, sampleOf, TOPICS } from '../../../history/recovery/effects.ts';
import { RECOVERY_LIMITS } from './limits.ts';

/** The forecast as `-o json` prints it. */
export interface ConsequencesSummary {
  readonly effects: readonly Effect[];
  readonly kinds: readonly KindCount[];
  readonly unknown: readonly string[];
}

const LABELS = { volumes: 'Volumes', work: 'Work', operators: 'Operators', nodes: 'Nodes', access: 'Access' } as const;

/** Returns the rows of a plan that present its forecast, by label. */
export function consequenceRows({ effects, kinds, unknown }: ConsequencesSummary): Record<string, readonly string[]> {
  const none = unknown.length === 0 ? 'no effect' : 'no known effect';
  const rows = TOPICS.map((topic) => {
    const lines = effects.filter((effect) => effect.topic === topic).flatMap(describeEffect);
    return [LABELS[topic], lines.length === 0 ? [none] : lines] as const;
  });
  return {
    Objects: kinds.length === 0 ? [none] : describeCounts(kinds),
    ...Object.fromEntries(rows),
    'Not checked': [...unknown.map(printableProse), NOT_PREDICTED],
  };
}

const andMore = (count: number): readonly string[] =>
  count > 0 ? [`and ${count} more; to list them, see docs/reference/recovery-plan.md#dry-runs`] : [];

function describeCounts(kinds: readonly KindCount[]): readonly string[] {
  const lines = kinds.slice(0, RECOVERY_LIMITS.listedKinds).map(({ forgotten, returned, changed, ...kind }) => {
    const parts = [
      forgotten > 0 && `${forgotten} forgotten`,
      returned > 0 && `${returned} brought back`,
      changed > 0 && `${changed} set back`,
    ];
    return printable(`${kindText(kind)}: ${parts.filter(Boolean).join(', ')}`);
  });
  return [...lines, ...andMore(kinds.length - lines.length)];
}

function describeEffect({ id, text, advice, count, objects }: Effect): readonly string[] {
  const listed = sampleOf(objects, id === 'pod-replaced' ? RECOVERY_LIMITS.listedPods : RECOVERY_LIMITS.listedObjects);
  return [
    `these ${text}. ${advice}:`,
    ...listed.map((object) => `  ${printable(describeObject(object))}`),
    ...andMore(count - listed.length).map((line) => `  ${line}`),
  ];
}

const describeObject = ({ namespace, name, detail, command, ...kind }: Affected): string =>
  `${kindText(kind)} ${namespace && `${namespace}/`}${name}${detail ? ` (${detail})` : ''}${command ? `: ${command}` : ''}`;
