import { Prng } from '../../base/prng.ts';
import { BUG_CLASSES, BUGS, type Bug } from './bugs.ts';
import { CHILD_KINDS, type Traits } from './traits.ts';

/** A correct controller, and the bug of its second variant. */
export interface Controller {
  readonly traits: Traits;
  readonly bug: Bug;
}

/** Returns the first controllers of a seed. The classes of bugs take turns. */
export function generate(seed: number, count: number): readonly Controller[] {
  const random = new Prng(seed);
  return Array.from({ length: count }, (_, i) => {
    const names = Object.keys(BUGS) as readonly Bug[];
    const bug = random.pick(names.filter((name) => BUGS[name].class === BUG_CLASSES[i % BUG_CLASSES.length]));
    for (;;) {
      const traits = drawTraits(random);
      if (BUGS[bug].fits(traits)) return { traits, bug };
    }
  });
}

function drawTraits(random: Prng): Traits {
  const trigger = random.pick(['level', 'edge'] as const);
  const drawChild = () => ({ kind: random.pick(CHILD_KINDS), hasGeneratedName: random.chance(0.3) });
  return {
    trigger,
    // A controller that drops events cannot rely on them to correct what it read from an outdated cache.
    reads: trigger === 'level' && random.chance(0.7) ? 'cache' : 'server',
    writes: random.pick(['update', 'patch', 'locked-patch', 'apply'] as const),
    cleanup: random.pick(['owner-references', 'finalizer', 'sweep'] as const),
    children: { main: drawChild(), extra: drawChild() },
    first: random.pick(['main', 'extra'] as const),
    continuesAfterError: random.chance(0.5),
    backoffMs: random.pick([5, 5, 100, 1000, 5000, 20_000, 60_000]),
    reconnectMs: random.pick([50, 800, 3000]),
    election: random.chance(0.25)
      ? { leaseSeconds: random.pick([10, 15]), onLoss: random.pick(['exit', 'stand-by'] as const) }
      : undefined,
    periodic: random.chance(0.3)
      ? { writes: random.pick(['time', 'counter', 'own-counter'] as const), everyMs: random.between(2000, 8000) }
      : undefined,
    recordsEvents: random.chance(0.25),
    nodes: random.between(1, 3),
    hasConditions: random.chance(0.5),
    copiesVersion: random.chance(0.3),
    migrates: random.chance(0.2),
  };
}
