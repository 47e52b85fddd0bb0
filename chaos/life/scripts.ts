import { interruptedJoins } from './interrupted-joins.ts';
import { joinsInRotation, powerCutsInRotation } from './interrupted-rotations.ts';
import type { Script } from './life.ts';
import { mistakenRecoveries } from './mistaken-recoveries.ts';
import { recoveryPairs } from './recovery-pairs.ts';
import { reinstalledMasters } from './reinstalled-masters.ts';

/** The scripts that go through all cases of a kind, which drawn faults reach too rarely. */
export const SCRIPTS = {
  'recovery-pairs': recoveryPairs,
  'interrupted-joins': interruptedJoins,
  'joins-in-rotation': joinsInRotation,
  'power-cuts-in-rotation': powerCutsInRotation,
  'reinstalled-masters': reinstalledMasters,
  'mistaken-recoveries': mistakenRecoveries,
} satisfies Record<string, Script>;

export type ScriptName = keyof typeof SCRIPTS;
