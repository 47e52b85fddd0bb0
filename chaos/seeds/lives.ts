import type { ProcedureName } from '../life/procedures.ts';
import { drawProcedures } from '../life/story.ts';
import { replayOf } from '../sim/command-line.ts';
import type { Plan } from '../sim/plan.ts';
import type { KEPT_SCRIPTS } from './life-scripts.ts';

/** A life that found a bug. */
export interface KeptLife {
  readonly seed: number;
  /** With procedures, the seed draws the faults, which any change of timing can move. A script fixes them too. */
  readonly steps: { readonly procedures: readonly ProcedureName[] } | { readonly script: keyof typeof KEPT_SCRIPTS };
  readonly story: string;
  /** Matches the trace only if the life reaches the situation of the bug. */
  readonly situation: RegExp;
}

/** Each must end healthy and reach its situation. */
export const KEPT_LIVES: readonly KeptLife[] = [
  {
    seed: 1156,
    steps: { script: 'lost-file-in-rollout' },
    story: 'a file in pki/ that was lost just before the API server restarted failed a rollout',
    situation: /config set: version \d+: waiting.*repaired damaged or missing files.*config set \S+ exit code 0/s,
  },
  {
    seed: 1212,
    steps: { script: 'removed-learner' },
    story: 'a joining master that did not hear of the removal of its learner waited for ten minutes',
    situation: /exits with 1: cannot join: this master was removed, or out of contact/,
  },
  {
    seed: 58,
    steps: { script: 'join-without-settings' },
    story: 'a master that had lost pki/cluster.json rejected joins',
    situation: /loses pki\/cluster.json(?:(?!repaired).)*admitted a joining master/s,
  },
  {
    seed: 41,
    steps: { script: 'join-outlasts-cas' },
    story: 'a master whose join outlasted a rotation of the CAs kept failing, and advised nothing',
    situation: /exits with 1: .*If the CAs or all masters were replaced since the join began/,
  },
  {
    seed: 12,
    steps: { script: 'shared-archive' },
    story: 'the status reported a stopped cluster as sharing the archive, and did not say that this ends by itself',
    situation: /problems: .*shares its archive with another cluster.*counts for ten minutes/,
  },
];

/** Returns the lines that say how to replay a failed life, and how to keep it. */
export function adviseOnLife({ seed, script, processes, procedures = drawProcedures(seed) }: Plan): string {
  const life = { profile: 'life', ...(processes !== undefined && { processes }) } as const;
  if (script !== undefined) return `  replay: ${replayOf(seed, { plan: { ...life, script } })}`;
  const names = procedures.map((name) => `'${name}'`).join(', ');
  return [
    `  replay: ${replayOf(seed, { plan: { ...life, procedures } })}`,
    '  to keep it, add this to KEPT_LIVES in chaos/seeds/lives.ts:',
    `    { seed: ${seed}, steps: { procedures: [${names}] }, story: 'THE BUG', situation: /A LINE OF THE TRACE/ },`,
  ].join('\n');
}
