import { call, ignoreAbsence, StatusError } from './client.ts';
import { APP_TYPE, APPS, type App } from './objects.ts';
import { write } from './reconcile.ts';
import { has, traits } from './variant.ts';

const JOBS = '/apis/batch/v1/namespaces/default/jobs';
const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'migrate' }] } };

const stageOf = ({ metadata }: App): string | undefined => metadata.annotations?.['migration'];
const isDue = (app: App | undefined): app is App =>
  app !== undefined && app.metadata.deletionTimestamp === undefined && stageOf(app) !== 'cleaned';

/** Creates one Job for each App, and deletes it again. Errors: those of the first request that fails. */
export async function migrate(cached: App | undefined): Promise<void> {
  if (!traits.migrates || !isDue(cached)) return;
  const path = `${APPS}/${cached.metadata.name}`;
  const app = await call<App>('GET', path).catch(ignoreAbsence);
  if (!isDue(app)) return;
  const { name, uid } = app.metadata;
  const record = (migration: string) => write('PATCH', path, { metadata: { uid, annotations: { migration } } });
  const metadata = { name: `${name}-migrate-${app.spec.tier}`, ownerReferences: [{ ...APP_TYPE, name, uid }] };
  if (stageOf(app) === undefined) {
    await write('POST', JOBS, { metadata, spec: { suspend: true, template } }).catch((error: unknown) => {
      if (!(error instanceof StatusError && error.code === 409)) throw error;
    });
    if (!has('migration-recorded-last')) await record('done');
  }
  await write('DELETE', `${JOBS}/${metadata.name}`, { propagationPolicy: 'Background' }).catch(ignoreAbsence);
  await record('cleaned');
}
