import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { at, type KubeObject, textAt } from '../../apiserver/scheme/json.ts';
import { verbsToRead } from '../access.ts';
import { pairsOf } from '../diff.ts';
import { type Located, objectName } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import type { RevertStep } from '../reports.ts';
import type { Point } from '../span.ts';
import { replacedClaim } from './claims.ts';
import type { Period } from './step.ts';

const WORKLOADS = ['statefulsets', 'deployments', 'daemonsets'];

interface Selection {
  /** Empty for the whole cluster. */
  readonly namespace: string;
  /** The selected object, if there is only one. */
  readonly named: Located | undefined;
  includes(place: Located, object: KubeObject): boolean;
}

/**
 * Returns a blocked step for each replaced claim that a selected workload mounted, and that is not selected itself. The
 * workload may be unchanged although its data is gone. Reads only what the caller may. Errors: ApiError.
 */
export async function replacedMounts(
  query: PastQuery,
  { then, end, manager }: Period,
  selection: Selection,
): Promise<readonly RevertStep[]> {
  const { objects, past } = query;
  const { namespace, named } = selection;
  if (then.revision === end.revision || (named !== undefined && !isWorkload(named.definition))) return [];
  const definition = await objects.resource({ group: '', resource: 'persistentvolumeclaims' });
  if (!(await mayRead(query, { definition, namespace }, then))) return [];
  const steps: RevertStep[] = [];
  for await (const { place } of pairsOf(query, definition, namespace, then, end)) {
    const [before, after, current] = await Promise.all([then, end, past.now].map((point) => objects.at(point, place)));
    const note = replacedClaim({ place, before, after, current }, manager);
    if (note === undefined || [before, after].some((one) => one && selection.includes(place, one))) continue;
    if (await isMounted(query, place, { then, selection }))
      steps.push({ ...objectName(place), action: 'blocked', notes: [note] });
  }
  return steps;
}

const isWorkload = ({ group, plural }: ResourceDefinition): boolean => group === 'apps' && WORKLOADS.includes(plural);

async function mayRead(
  { access }: PastQuery,
  scope: Pick<Located, 'definition' | 'namespace'>,
  point: Point,
): Promise<boolean> {
  const place = { ...scope, name: '' };
  for (const verb of verbsToRead(point))
    if (!(await access.allows(verb, place)) || !(await access.reaches(verb, place, point))) return false;
  return true;
}

async function isMounted(
  query: PastQuery,
  { namespace, name }: Located,
  { then, selection }: { readonly then: Point; readonly selection: Selection },
): Promise<boolean> {
  const { objects } = query;
  for (const definition of (await objects.resources()).filter(isWorkload)) {
    if (!(await mayRead(query, { definition, namespace }, then))) continue;
    for await (const [place, value] of objects.list(definition, namespace, then)) {
      const workload = await objects.shown(definition, value);
      if (typeof workload !== 'string' && selection.includes(place, workload) && mounts(workload, name)) return true;
    }
  }
  return false;
}

/** A StatefulSet names its claims TEMPLATE-SET-ORDINAL. */
function mounts(workload: KubeObject, claim: string): boolean {
  const inSpec = (...path: readonly string[]) => (at(workload, 'spec', ...path) ?? []) as readonly KubeObject[];
  const stem = /^(.+)-\d+$/.exec(claim)?.[1];
  return (
    inSpec('template', 'spec', 'volumes').some((one) => textAt(one, 'persistentVolumeClaim', 'claimName') === claim) ||
    inSpec('volumeClaimTemplates').some(({ metadata }) => `${metadata?.name}-${workload.metadata?.name}` === stem)
  );
}
