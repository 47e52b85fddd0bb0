import { ArchiveError } from '../archive-error.ts';
import { steadyTime } from '../clock.ts';
import { type Point, pointText } from '../format/names.ts';
import { CLOCK_LIMITS } from '../limits.ts';
import { REPAIR_ADVICE } from '../split.ts';

/** Two recorded points with a time between them. */
export interface Bracket {
  readonly before: Point;
  readonly after: Point;
  /** Whether the points are further apart than a running cluster records them. */
  readonly isLoose: boolean;
}

/**
 * Finds a time among the points of a chain, whose clock may have jumped. Returns undefined if the clock never passed
 * that time. Errors: ArchiveError OUT_OF_RANGE if it passed it twice, or was wrong around then.
 */
export function locateTime(recorded: readonly Point[], timeMs: number): Bracket | undefined {
  const points = steadyPoints(recorded);
  const isNear = (point: Point): boolean => Math.abs(point.timeMs - timeMs) <= CLOCK_LIMITS.silenceMs;
  const near = findBrackets(points.filter(isNear), timeMs);
  const found = near.length > 0 ? near : findBrackets(points, timeMs);
  const sound = found.filter((bracket) =>
    near.length > 0 ? !skipsWrites(bracket, points) : !bordersJump(bracket, points),
  );
  const [first] = sound;
  if (found.length === 0) return undefined;
  if (first !== undefined && sound.length === 1) return first;
  const places = (first === undefined ? found : sound).slice(0, 3);
  const text = places.map(({ before, after }) => `between ${pointText(before)} and ${pointText(after)}`).join(', or ');
  throw new ArchiveError(
    'OUT_OF_RANGE',
    `the cluster's clock jumped, so ${new Date(timeMs).toISOString()} is not a certain point; it may be ${text}: give a revision or another time; ${REPAIR_ADVICE}`,
  );
}

function steadyPoints(recorded: readonly Point[]): readonly Point[] {
  let previousMs = 0;
  return [...recorded]
    .sort((a, b) => a.index - b.index || a.timeMs - b.timeMs)
    .map(({ index, revision, timeMs }) => {
      previousMs = steadyTime(previousMs, timeMs);
      return { index, revision, timeMs: previousMs };
    });
}

function findBrackets(points: readonly Point[], timeMs: number): readonly Bracket[] {
  return points.flatMap((before, i) => {
    const next = points[i + 1];
    const isPassed = next === undefined ? before.timeMs === timeMs : before.timeMs <= timeMs && timeMs < next.timeMs;
    const after = next ?? before;
    return isPassed ? [{ before, after, isLoose: after.timeMs - before.timeMs > CLOCK_LIMITS.silenceMs }] : [];
  });
}

/** Reports whether writes between the two points were recorded with a time that is not between theirs. */
function skipsWrites({ before, after }: Bracket, points: readonly Point[]): boolean {
  // A later heartbeat of an idle store has the same revision as `after`.
  const firstAt = (index: number): Point | undefined => points.find((point) => point.index === index);
  return points.some(
    (point) =>
      point.revision > before.revision &&
      point.index <= after.index &&
      (point.timeMs < before.timeMs - CLOCK_LIMITS.stepMs || point.timeMs > after.timeMs + CLOCK_LIMITS.stepMs) &&
      firstAt(point.index) === point,
  );
}

/** Reports whether the clock was set back before the first point or after the second, so that their times are suspect. */
function bordersJump({ before, after }: Bracket, points: readonly Point[]): boolean {
  const at = points.indexOf(before);
  return points.some(({ timeMs }, i) => (i < at ? timeMs > before.timeMs : i > at && timeMs < after.timeMs));
}
