import type { Role } from '../traits.ts';
import { type App, type Child, FINALIZER, ROLES, roleOf } from './objects.ts';
import { has, traits } from './variant.ts';

/** An App and the children with its name, which may belong to an earlier App of that name. */
export interface View {
  readonly app: App | undefined;
  readonly children: readonly Child[];
}

type Reason = 'orphaned' | 'finalized' | 'unwanted' | 'surplus';

export type Action =
  | { readonly type: 'create'; readonly role: Role }
  | { readonly type: 'update'; readonly child: Child }
  | { readonly type: 'delete'; readonly child: Child; readonly reason: Reason }
  | { readonly type: 'add-finalizer' | 'remove-finalizer' | 'mark-done' | 'wait' };

/** The children that this process has created. Only bugs rely on it. */
export const created: Child[] = [];

/** Returns the writes that bring the children to the desired state, in order. */
export function plan({ app, children }: View): readonly Action[] {
  const { cleanup, trigger } = traits;
  if (app === undefined) return cleanup === 'sweep' ? deletions(children, 'orphaned') : [];
  const { deletionTimestamp, finalizers = [], annotations, generation } = app.metadata;
  if (deletionTimestamp !== undefined) {
    if (!finalizers.includes(FINALIZER)) return [];
    const [cleaning, release] = [deletions(children, 'finalized'), { type: 'remove-finalizer' } as const];
    return has('finalizer-removed-first') ? [release, ...cleaning] : [...cleaning, release];
  }
  const work = planChildren(app, children);
  if (trigger === 'edge' && annotations?.['done'] === String(generation))
    return work.filter((action) => action.type === 'delete' && action.reason === 'surplus');
  const hold: readonly Action[] = cleanup === 'finalizer' && finalizers.length === 0 ? [{ type: 'add-finalizer' }] : [];
  const mark: readonly Action[] =
    trigger === 'edge' && work.every(({ type }) => type !== 'wait') ? [{ type: 'mark-done' }] : [];
  return has('marked-done-first') ? [...hold, ...mark, ...work] : [...hold, ...work, ...mark];
}

function planChildren(app: App, children: readonly Child[]): readonly Action[] {
  const orphans = traits.cleanup === 'sweep' ? children.filter((child) => !isOwnedBy(app, child)) : [];
  const work = ROLES.flatMap((role) => planRole(app, role, children));
  const hasMain = work.every((action) => action.type !== 'create' || action.role !== 'main');
  const isUpdating = work.some(({ type }) => type === 'update');
  const isForgotten = (action: Action): boolean =>
    (has('created-only-together') && action.type === 'create' && hasMain) ||
    (has('removed-only-with-update') && action.type === 'delete' && action.reason === 'unwanted' && !isUpdating);
  return [...deletions(orphans, 'orphaned'), ...work.filter((action) => !isForgotten(action))];
}

function planRole(app: App, role: Role, children: readonly Child[]): readonly Action[] {
  const all = children.filter((child) => roleOf(child) === role);
  if (role === 'extra' && !app.spec.extra) return deletions(all, 'unwanted');
  const [child, ...surplus] = currentChildren(app, role, children);
  if (child === undefined) {
    const isNameTaken = all.length > 0 && !traits.children[role].hasGeneratedName;
    return [isNameTaken ? { type: 'wait' } : { type: 'create', role }];
  }
  const isCurrent = child.metadata.labels?.['version'] === app.spec.version;
  const update: readonly Action[] = isCurrent ? [] : [{ type: 'update', child }];
  return has('creates-from-cache') ? update : [...update, ...deletions(surplus, 'surplus')];
}

/** Returns an App's own children of a role that are not being deleted. The one that its status names is first. */
export function currentChildren(app: App, role: Role, children: readonly Child[]): readonly Child[] {
  const isInStatus = ({ metadata }: Child): boolean => app.status?.[role]?.name === metadata.name;
  const isHidden = (child: Child): boolean =>
    has('name-only-in-status') &&
    traits.children[role].hasGeneratedName &&
    !isInStatus(child) &&
    created.every(({ metadata }) => metadata.uid !== child.metadata.uid);
  return children
    .filter((child) => roleOf(child) === role && isOwnedBy(app, child) && isAlive(child) && !isHidden(child))
    .sort((a, b) => Number(isInStatus(b)) - Number(isInStatus(a)));
}

/** Reports whether an action can do lasting harm if the view that it was planned from is outdated. */
export const needsCurrentView = ({ type }: Action): boolean => ['create', 'delete', 'remove-finalizer'].includes(type);

/** Returns the actions that a planted bug takes from the cache, although they need a current view. */
export function takenFromCache(actions: readonly Action[], { app }: View): readonly Action[] {
  if (actions[0]?.type === 'add-finalizer') return [];
  const wasCreated = (role: Role): boolean =>
    created.some((child) => roleOf(child) === role && app !== undefined && isOwnedBy(app, child));
  return actions.filter((action) => {
    if (action.type === 'create') return has('creates-from-cache') && !wasCreated(action.role);
    if (action.type !== 'delete') return false;
    if (action.reason === 'finalized') return has('finalizes-from-cache');
    if (action.reason === 'unwanted') return has('scales-down-from-cache');
    return action.reason === 'orphaned' && has('sweeps-from-cache');
  });
}

const isAlive = ({ metadata }: Child): boolean => metadata.deletionTimestamp === undefined;
const isOwnedBy = (app: App, { metadata }: Child): boolean =>
  metadata.labels?.['owner'] === app.metadata.uid || has('adopts-by-name');
const deletions = (children: readonly Child[], reason: Reason): readonly Action[] =>
  children.filter(isAlive).map((child) => ({ type: 'delete', child, reason }));
