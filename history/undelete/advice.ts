import type { Namespace } from '../../apiserver/api/core/namespace.ts';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { shell } from '../../base/shell-word.ts';
import { isKind, type Located, objectName } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { resourceText } from '../reports.ts';
import { type Item, isRoot, isTerminating } from './item.ts';

const retain = (volume: string): string =>
  shell`kubectl patch pv ${volume} -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'`;

/** Returns what to do about an object that is still being deleted. A deletion cannot be cancelled. */
export async function terminatingAdvice({ access }: PastQuery, place: Located, current: KubeObject): Promise<string> {
  const danger = 'with the reclaim policy Delete, waiting destroys';
  const again = 'undelete again when it is gone';
  if (isKind(place, 'Namespace')) {
    const { conditions = [] } = (current as Partial<Namespace>).status ?? {};
    const holding = conditions.find(({ type, status }) => type === 'NamespaceFinalizersRemaining' && status === 'True');
    const blocker = holding?.message === undefined ? '' : `. ${holding.message}`;
    return `${again}. If it has claims, first run ${retain('VOLUME')} for each: ${danger} their volumes${blocker}`;
  }
  if (isKind(place, 'PersistentVolume'))
    return `it stays while its claim exists, and with the reclaim policy Delete its data goes with that. First run ${retain(place.name)}`;
  const volume = isKind(place, 'PersistentVolumeClaim') && (current as Partial<PersistentVolumeClaim>).spec?.volumeName;
  if (!volume) return 'try again when it is gone';
  const command = retain((await access.allows('get', place)) ? volume : 'VOLUME');
  return `${danger} its volume. First run ${command}. Then stop the Pods that use the claim, by scaling their workload to 0, and ${again}`;
}

/** Returns what to do about the conflicts of an undelete. */
export async function conflictAdvice(
  query: PastQuery,
  items: readonly Item[],
  { isBlocked }: { readonly isBlocked: boolean },
): Promise<readonly string[]> {
  const advice = new Set<string>();
  for (const item of items) {
    if (item.outcome !== 'conflict') continue;
    const current = await query.objects.at(query.past.now, item);
    const title = `${item.definition.kind} "${item.name}"`;
    if (current !== undefined && isTerminating(current)) {
      const isStorage = isKind(item, 'Namespace', 'PersistentVolumeClaim', 'PersistentVolume');
      const subject = isStorage ? title : 'an object';
      advice.add(`${subject} is still being deleted: ${await terminatingAdvice(query, item, current)}`);
    } else if (isBlocked && isRoot(item)) advice.add(reuseAdvice(item, query.past.timeline));
  }
  return [...advice];
}

/** Once the present object is deleted, its deletion is the last one, so only a revision names the earlier object. */
function reuseAdvice(item: Item, timeline: number | undefined): string {
  const { definition, namespace, name, revision } = item;
  const resource = resourceText(objectName(item));
  const scope = namespace === '' ? [] : ['-n', namespace];
  const history = timeline === undefined ? [] : ['--timeline', String(timeline)];
  const command = shell`keelson undelete ${`${resource}/${name}`} ${scope} ${history} --at ${revision}`;
  if (!isKind(item, 'Namespace'))
    return `another ${definition.kind} is named "${name}" now. If you can do without it and all that depends on it, delete it and run ${command}`;
  return (
    `another namespace is named "${name}" now, and deleting it destroys its objects and volumes. To put the old objects ` +
    `into it, where its users can read them, run ${command} --skip-existing. If you can do without it, delete it and run ${command}`
  );
}
