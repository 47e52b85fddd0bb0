import type { Role } from '../traits.ts';
import { call, ignoreAbsence, type List, logError, type Resource } from './client.ts';
import { conditionsOf } from './conditions.ts';
import { isLeader } from './election.ts';
import {
  APP_TYPE,
  APPS,
  type App,
  CHILD_COLLECTIONS,
  type Child,
  CORE,
  collectionOf,
  desiredChild,
  FINALIZER,
  pathOf,
  roleOf,
  summarize,
} from './objects.ts';
import { type Action, created, currentChildren, needsCurrentView, plan, takenFromCache, type View } from './plan.ts';
import { has, traits } from './variant.ts';

const APPLY = '?fieldManager=app-controller&force=true';

/** Works on the App of a name, and reports whether it is complete. Errors: those of the first write that fails. */
export async function reconcile(name: string, cached: View): Promise<boolean> {
  const expected = traits.reads === 'cache' ? plan(cached) : undefined;
  await performAll(takenFromCache(expected ?? [], cached), cached);
  const view = expected === undefined || expected.some(needsCurrentView) ? await read(name) : cached;
  const actions = plan(view);
  await writeStatus(await performAll(actions, view));
  return actions.every(({ type }) => type !== 'wait');
}

/** Sends a write, unless this replica has lost its Lease. */
export function write<T>(method: string, path: string, body: object): Promise<T> {
  return isLeader() ? call<T>(method, path, body) : Promise.reject(new Error('not the leader'));
}

async function read(name: string): Promise<View> {
  const app = await call<App>('GET', `${APPS}/${name}`).catch(ignoreAbsence);
  const children: Child[] = [];
  for (const path of CHILD_COLLECTIONS)
    children.push(...(await call<List<Child>>('GET', `${path}?labelSelector=app%3D${name}`)).items);
  return { app, children };
}

/** Returns the view with the results of the writes. */
async function performAll(actions: readonly Action[], start: View): Promise<View> {
  const isForChild = ({ type }: Action): boolean => ['create', 'update', 'delete'].includes(type);
  const errors: unknown[] = [];
  let view = start;
  for (const action of actions) {
    if (errors.length > 0 && !(traits.continuesAfterError && isForChild(action))) break;
    try {
      view = await perform(action, view);
    } catch (error) {
      errors.push(error);
      if (!isForChild(action)) break;
    }
  }
  if (errors.length > 0) throw errors[0];
  return view;
}

async function perform(action: Action, { app, children }: View): Promise<View> {
  const others = children.filter((child) => !('child' in action) || child !== action.child);
  if (action.type === 'delete') {
    const preconditions = { uid: action.child.metadata.uid };
    await write('DELETE', pathOf(action.child), { preconditions }).catch(ignoreAbsence);
    return { app, children: others };
  }
  if (app === undefined) return { app, children };
  switch (action.type) {
    case 'create':
      return { app, children: [...children, await create(app, action.role)] };
    case 'update':
      return { app, children: [...others, await update(app, action.child)] };
    case 'add-finalizer':
      return { app: await changeMetadata(`${APPS}/${app.metadata.name}`, app, { finalizers: [FINALIZER] }), children };
    case 'remove-finalizer':
      await changeMetadata(`${APPS}/${app.metadata.name}`, app, { finalizers: [] });
      return { app: undefined, children };
    case 'mark-done': {
      const annotations = { done: String(app.metadata.generation) };
      return { app: await changeMetadata(`${APPS}/${app.metadata.name}`, app, { annotations }), children };
    }
    case 'wait':
      return { app, children };
  }
}

async function create(app: App, role: Role): Promise<Child> {
  const whole = desiredChild(app, role);
  const { tier, ...labels } = whole.metadata.labels;
  const body = has('created-in-two-writes') ? { ...whole, metadata: { ...whole.metadata, labels } } : whole;
  const child =
    traits.writes === 'apply' && 'name' in body.metadata
      ? await write<Child>('PATCH', `${collectionOf(role)}/${body.metadata.name}${APPLY}`, body)
      : await write<Child>('POST', collectionOf(role), body);
  created.push(child);
  if (traits.recordsEvents) recordEvent(app, `Created ${child.metadata.name}`);
  return body === whole ? child : write('PATCH', pathOf(child), { metadata: { labels: { tier } } });
}

function update(app: App, child: Child): Promise<Child> {
  if (traits.writes === 'apply') return write('PATCH', pathOf(child) + APPLY, desiredChild(app, roleOf(child), child));
  return changeMetadata(pathOf(child), child, { labels: { version: app.spec.version } });
}

function changeMetadata<T extends Resource>(
  path: string,
  object: T,
  change: Pick<Resource['metadata'], 'annotations' | 'labels' | 'finalizers'>,
): Promise<T> {
  const { metadata } = object;
  const annotations = { ...metadata.annotations, ...change.annotations };
  const labels = { ...metadata.labels, ...change.labels };
  if (traits.writes === 'update')
    return write('PUT', path, { ...object, metadata: { ...metadata, ...change, labels, annotations } });
  // The mark must not reach a later App of the same name, whose generations start again.
  const lock = traits.writes === 'patch' ? { uid: metadata.uid } : { resourceVersion: metadata.resourceVersion };
  return write('PATCH', path, { metadata: { ...change, ...lock } });
}

async function writeStatus({ app, children }: View): Promise<void> {
  if (app === undefined || app.metadata.deletionTimestamp !== undefined) return;
  const { name, generation, resourceVersion } = app.metadata;
  const summaryOf = (role: Role) => summarize(currentChildren(app, role, children)[0]);
  const [main] = currentChildren(app, 'main', children);
  const status = {
    observedGeneration: generation,
    main: summaryOf('main'),
    extra: summaryOf('extra'),
    ...(traits.hasConditions && { conditions: conditionsOf(app, main) }),
    ...(traits.copiesVersion && { mainVersion: main?.metadata.resourceVersion ?? '' }),
  };
  if (contains(app.status, status)) return;
  const path = `${APPS}/${name}/status`;
  if (traits.writes === 'update') await write('PUT', path, { ...app, status: { ...app.status, ...status } });
  else if (traits.writes === 'apply') await write('PATCH', path + APPLY, { ...APP_TYPE, metadata: { name }, status });
  else
    await write('PATCH', path, { status, ...(traits.writes === 'locked-patch' && { metadata: { resourceVersion } }) });
}

function contains(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null) return whole === part;
  return Object.entries(part).every(([key, value]) => contains(Object(whole)[key], value));
}

function recordEvent({ metadata: { name, uid } }: App, message: string): void {
  const involvedObject = { ...APP_TYPE, namespace: 'default', name, uid };
  const event = { metadata: { generateName: `${name}.` }, involvedObject, type: 'Normal', reason: 'Created', message };
  write('POST', `${CORE}/events`, event).catch(logError);
}
