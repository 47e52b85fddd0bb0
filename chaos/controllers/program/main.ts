/** The generated controller: `node main.js TRAITS [BUG]`. */
import { ignoreAbsence, logError } from './client.ts';
import { elect, isLeader } from './election.ts';
import { type Change, Informer } from './informer.ts';
import { migrate } from './migration.ts';
import { APPS, type App, appNameOf, CHILD_COLLECTIONS, type Child, CORE } from './objects.ts';
import { reconcile, write } from './reconcile.ts';
import { has, traits } from './variant.ts';

const MAX_BACKOFF_MS = 60_000;
/** The pause before the controller looks again whether a child's name has become free. */
const REQUEUE_MS = 2000;

const apps = new Informer<App>(`${APPS}?`, (change) => {
  if (isRelevant(change)) enqueue((change.now ?? change.old)?.metadata.name ?? '');
});
const children = CHILD_COLLECTIONS.map(
  (path) => new Informer<Child>(`${path}?labelSelector=app&`, ({ old, now = old }) => now && enqueue(appNameOf(now))),
);
const cachedChildren = (): readonly Child[] => children.flatMap(({ cache }) => [...cache.values()]);

const queued = new Set<string>();
/** The names whose backoff no event ends. */
const paused = new Set<string>();
const retries = new Map<string, { readonly failures: number; readonly timer: NodeJS.Timeout }>();
/** All work is done in turn, and none before the caches are filled. */
let lastWork: Promise<unknown> | undefined;
let ticks = 0;

function isRelevant({ old, now, source }: Change<App>): boolean {
  if (traits.trigger === 'level' || old === undefined || now === undefined) return true;
  const [before = 0, after = 0] = [old.metadata.generation, now.metadata.generation];
  if (has('waits-for-higher-generation')) return after > before;
  return source === 'list' || after !== before;
}

function schedule(work: () => Promise<void>): void {
  lastWork = (lastWork ?? startInformers()).then(work).catch(logError);
}

const startInformers = (): Promise<unknown> => Promise.all([apps, ...children].map((informer) => informer.start()));

function enqueue(name: string): void {
  if (queued.has(name)) return;
  queued.add(name);
  schedule(() => attempt(name));
}

async function attempt(name: string): Promise<void> {
  queued.delete(name);
  if (paused.has(name) || !isLeader()) return;
  const { failures = 0, timer } = retries.get(name) ?? {};
  clearTimeout(timer);
  retries.delete(name);
  const retry = (): void => {
    paused.delete(name);
    enqueue(name);
  };
  try {
    const view = { app: apps.cache.get(name), children: cachedChildren().filter((child) => appNameOf(child) === name) };
    if (await reconcile(name, view)) await migrate(view.app);
    else retries.set(name, { failures: 0, timer: setTimeout(retry, REQUEUE_MS) });
  } catch (error) {
    logError(error);
    if (traits.trigger === 'edge') paused.add(name);
    const pauseMs = Math.min(traits.backoffMs * 2 ** failures, MAX_BACKOFF_MS);
    retries.set(name, { failures: failures + 1, timer: setTimeout(retry, pauseMs) });
  }
}

async function writePeriodically(): Promise<void> {
  if (traits.periodic?.writes === 'own-counter') {
    const body = { metadata: { name: 'app-controller' }, data: { ticks: String(++ticks) } };
    const found = await write('PUT', `${CORE}/configmaps/${body.metadata.name}`, body).catch(ignoreAbsence);
    if (found === undefined) await write('POST', `${CORE}/configmaps`, body);
    return;
  }
  for (const [name, app] of apps.cache) {
    const checks = (app.status?.checks ?? 0) + 1;
    const status = traits.periodic?.writes === 'time' ? { checkedAt: new Date().toISOString() } : { checks };
    await write('PATCH', `${APPS}/${name}/status`, { status }).catch(ignoreAbsence);
  }
}

if (traits.election?.onLoss === 'stand-by') lastWork = startInformers();
if (traits.periodic !== undefined)
  setInterval(() => isLeader() && schedule(writePeriodically), traits.periodic.everyMs);
await elect(() =>
  schedule(async () => {
    for (const name of [...apps.cache.keys(), ...cachedChildren().map(appNameOf)]) enqueue(name);
  }),
);
