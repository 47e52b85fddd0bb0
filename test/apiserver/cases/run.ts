import type { JsonObject } from '../../../apiserver/scheme/json.ts';
import { poll } from '../../kit/wait.ts';
import type { Answer, Send } from '../kit/server.ts';
import { type CaseTable, type Changes, changed, PATCH_TYPES, type RequestCase } from './case.ts';
import { differences, type Outcome, refusalOf, stable } from './outcome.ts';
import { runRules } from './rules.ts';
import { runSequences } from './sequence.ts';

/** Runs the cases of a table, in order; the outcome by the case's name. */
export async function runCases(table: CaseTable, send: Send): Promise<ReadonlyMap<string, Outcome>> {
  const found = await allOutcomes(table, send);
  if (table.unordered !== true) return found;
  return new Map(
    [...found].map(([title, { causes, ...rest }]) => [
      title,
      causes === undefined ? rest : { ...rest, causes: [...causes].sort() },
    ]),
  );
}

async function allOutcomes(table: CaseTable, send: Send): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const { path, base, existing, create = [], update = [], status = [], requests = [], needs = [] } = table;
  for (const [place, object] of needs) await send('POST', place, object);
  await served(path, send);
  if (table.until !== undefined) await atWork(`${path}?dryRun=All`, changed(base, table.until), send);
  const created = await send('POST', path, base);
  const name = String(created.body?.metadata?.name ?? (base['metadata'] as JsonObject)['name']);
  try {
    const plain = stable(created.body) as JsonObject;
    outcomes.set('base', created.code === 201 ? { code: 201, body: plain } : refusalOf(created));
    if (existing !== undefined) {
      const current = (await send('GET', `${path}/${name}`)).body as JsonObject;
      const written = await send('PUT', `${path}/${name}/status`, changed(current, existing));
      outcomes.set('existing', written.code === 200 ? { code: 200 } : refusalOf(written));
    }
    for (const changes of create) {
      const object = changed(changed(base, { 'metadata.name': `${name}-new` }), changes);
      const answer = await send('POST', `${path}?dryRun=All&fieldValidation=Strict`, object);
      const wanted = changed(changed(plain, { 'metadata.name': `${name}-new` }), changes);
      const warnings = table.warnings === undefined ? {} : warningsOf(answer);
      outcomes.set(nameOf('create', changes), { ...outcomeOf(answer, wanted), ...warnings });
    }
    const put = async (verb: string, rows: readonly Changes[], subresource: string): Promise<void> => {
      for (const changes of rows) {
        const current = (await send('GET', `${path}/${name}`)).body as JsonObject;
        const object = changed(current, changes);
        const answer = await send('PUT', `${path}/${name}${subresource}?dryRun=All`, object);
        const warnings = table.warnings === 'all' ? warningsOf(answer) : {};
        outcomes.set(nameOf(verb, changes), { ...outcomeOf(answer, stable(object) as JsonObject), ...warnings });
      }
    };
    await put('update', update, '');
    await put('status', status, '/status');
    for (const request of requests) outcomes.set(requestName(request), await ask(request, { path, name, send }));
    for (const [title, outcome] of await runSequences(table, send)) outcomes.set(title, outcome);
    if (table.rules !== undefined)
      for (const [title, outcome] of await runRules(table.rules, send)) outcomes.set(title, outcome);
  } finally {
    // Jobs leave their dependents behind by default, which a controller has to do first.
    await send('DELETE', `${path}/${name}`, { gracePeriodSeconds: 0, propagationPolicy: 'Background' });
    for (const [place, object] of [...needs].reverse())
      await remove(`${place}/${String((object['metadata'] as JsonObject)['name'])}`, send);
    if (path === NAMESPACES) await finalize(`${path}/${name}`, send);
  }
  return outcomes;
}

/** A custom resource is served a moment after its definition was made. */
async function served(path: string, send: Send): Promise<void> {
  await poll(async () => (await send('GET', `${path}?limit=1`)).code !== 404, { timeoutMs: 30_000, everyMs: 50 });
}

/** Policies are at work a moment after they were made. */
async function atWork(path: string, refused: JsonObject, send: Send): Promise<void> {
  await poll(async () => (await send('POST', path, refused)).code >= 400, { timeoutMs: 30_000, everyMs: 100 });
}

const NAMESPACES = '/api/v1/namespaces';

async function remove(path: string, send: Send): Promise<void> {
  await send('DELETE', path, { gracePeriodSeconds: 0, propagationPolicy: 'Background' });
  if (path.startsWith(NAMESPACES) && path.split('/').length === 5) await finalize(path, send);
}

/** No controller of the real server does it. */
async function finalize(path: string, send: Send): Promise<void> {
  const { code, body } = await send('GET', path);
  if (code === 200) await send('PUT', `${path}/finalize`, { ...body, spec: { finalizers: [] } });
}

async function ask(
  request: RequestCase,
  { path, name, send }: { readonly path: string; readonly name: string; readonly send: Send },
): Promise<Outcome> {
  const headers = {
    ...(request.type === undefined ? {} : { 'content-type': PATCH_TYPES[request.type] }),
    ...(request.accept === undefined ? {} : { accept: request.accept }),
  };
  const answer = await send(
    request.method,
    (request.at ?? (request.path.startsWith('/apis/') ? '' : path)) + request.path.replaceAll('{name}', name),
    request.body,
    headers,
  );
  return answer.code >= 400 ? refusalOf(answer) : { code: answer.code, body: stable(answer.body) };
}

/** Returns the title under which the outcome of a case is recorded. */
export const nameOf = (verb: string, changes: Changes): string =>
  `${verb} ${Object.entries(changes)
    .map(([path, value]) => (value === undefined ? `without ${path}` : `${path}=${JSON.stringify(value)}`))
    .join(' ')}`.trim();

const requestName = ({ method, path, at, type, body, accept }: RequestCase): string =>
  [method, at, path, type, accept, body === undefined ? undefined : JSON.stringify(body)].filter(Boolean).join(' ');

const warningsOf = ({ warnings = [] }: Answer): Pick<Outcome, 'warnings'> => (warnings.length > 0 ? { warnings } : {});

function outcomeOf(answer: Answer, wanted: JsonObject): Outcome {
  if (answer.code >= 400) return refusalOf(answer);
  const values = differences(wanted, stable(answer.body));
  return { code: answer.code, ...(Object.keys(values).length === 0 ? {} : { values }) };
}
