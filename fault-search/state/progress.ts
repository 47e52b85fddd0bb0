import { isList, isObject, type Json, type JsonObject, type Path, valueAt } from './entry.ts';

/** The names of the conditions and flags that clients wait for. */
const GOAL = /^(?:is)?(?:ready|available|healthy|completed?|succeeded|finished|done)$/i;
/** Conditions that report success, but perhaps only of a part. */
const SUCCESS =
  /(?:Ready|Available|Healthy|Completed?|Succe(?:eded|ss|ssful)|Reconciled|Synced|Provisioned|Deployed|Installed|Applied|Established|Accepted|Admitted|Programmed|Approved|Issued|Bound|Running|Active)$/;
/** Conditions about a transition or a problem, which a program that was away at the time never sees. */
const DETOUR =
  /(?<!Runn)ing$|Progress|Degraded|Stalled|Fail|Error|^Not[A-Z]|Scale|Resize|Upgrade|Update|Restart|Recover|Resume|Change|Roll/;
const READY_COUNT = /^(?:(?:ready|available)[A-Z]\w*s|number(?:Ready|Available)|available)$/;

/** A condition that is true. */
interface Milestone {
  readonly type: string;
  readonly path: Path;
}

/** Returns the paths at which a normalized status shows progress that the actual object has not made. */
export function lostProgress(expected: JsonObject, actual: JsonObject): readonly Path[] {
  const { status } = expected;
  if (!isObject(status)) return [];
  const fields = Object.keys(status).filter((field) =>
    isBehind(field, status[field], valueAt(actual, 'status', field)),
  );
  return [...fields.map((field) => ['status', field]), ...lostMilestones(status, actual['status'])];
}

function isBehind(field: string, usual: Json | undefined, actual: Json | undefined): boolean {
  if (field === 'observedGeneration') return usual === '<current>' && actual !== usual;
  if (typeof usual === 'number') return READY_COUNT.test(field) && Number(actual ?? 0) < usual;
  return GOAL.test(field) && usual === true && actual !== true;
}

/** A missing goal always counts. Another condition counts unless the status shows success in a stronger way. */
function lostMilestones(usual: JsonObject, actual: Json | undefined): readonly Path[] {
  const reached = milestonesIn(actual, ['status']);
  const places = new Set(reached.map(placeOf));
  const hasGoal = reached.some(({ type }) => GOAL.test(type)) || valueAt(actual, 'ready') === true;
  const hasPhase = ['phase', 'state'].some((field) => valueAt(actual, field) !== undefined);
  const counts = ({ type, path }: Milestone): boolean => {
    if (GOAL.test(type) && path[1] === 'conditions') return true;
    return !hasGoal && !hasPhase && (SUCCESS.test(type) || reached.length === 0);
  };
  return milestonesIn(usual, ['status'])
    .filter((one) => !places.has(placeOf(one)) && counts(one))
    .map(({ path }) => path);
}

/** Conditions may be nested, as those for each parent of a route are. */
function milestonesIn(value: Json | undefined, path: Path): readonly Milestone[] {
  if (!isObject(value) && !isList(value)) return [];
  return Object.entries(value).flatMap(([field, inner]) => {
    if (path.at(-1) !== 'conditions') return milestonesIn(inner, [...path, field]);
    const isTrue = (isList(inner) ? inner : [inner]).some((one) => /^true$/i.test(String(valueAt(one, 'status'))));
    return isTrue && !DETOUR.test(field) ? { type: field, path: [...path, field] } : [];
  });
}

/** The same position of a list may describe something else in another run. */
const placeOf = ({ path }: Milestone): string => path.filter((field) => !/^\d+$/.test(field)).join('.');
