import type { FastifyInstance, FastifyRequest } from 'fastify';
import { undeleteWithNotes } from '../history/by-request/revert.ts';
import type { PastParameters } from '../kube-client/past.ts';
import type { ClusterArchive } from './cluster/archive.ts';
import { readChanges, readDeleted } from './cluster/changes.ts';
import { objectPath } from './cluster/object-path.ts';
import { Past } from './cluster/past.ts';
import { performWrite, planStep, planVersion, type Write } from './cluster/revert.ts';
import { diffOf } from './cluster/yaml.ts';
import { Offers } from './offers.ts';
import type { Changes, DeletedObjects, Reversion, Undeletion } from './page/contract.ts';
import type { Session } from './sessions.ts';

const NAMED = ['group', 'resource', 'namespace', 'name'] as const;

/** Registers the routes that list, revert and undelete changes. */
export function pastRoutes(
  app: FastifyInstance,
  sessionOf: (request: FastifyRequest) => Session,
  archive: ClusterArchive | undefined,
): void {
  const offers = new Offers<Write>();
  const pastOf = (request: FastifyRequest): Past =>
    new Past(sessionOf(request).api, { archive, isAbandoned: () => request.socket.destroyed });

  app.get('/api/changes', async (request): Promise<Changes> => {
    return readChanges(pastOf(request), pick(request.query, 'namespace', 'since', 'until', 'filter', 'generated'));
  });

  app.get('/api/deleted', async (request): Promise<DeletedObjects> => {
    return readDeleted(pastOf(request), pick(request.query, 'namespace', 'since'));
  });

  app.post('/api/revert/plan', async (request): Promise<Reversion> => {
    const past = pastOf(request);
    const { path, version, reveal, revision } = pick(request.body, 'path', 'version', 'reveal', 'revision');
    const { update, ...rest } = await (path === undefined
      ? planStep(past, { ...pick(request.body, ...NAMED), to: String(Number(revision) - 1), until: revision })
      : planVersion(past.api, objectPath(path), version));
    if (update === undefined) return { ...rest, lines: [] };
    const lines = diffOf(update.current, update.wanted, { reveals: reveal === 'true' });
    return { ...rest, lines, offer: offers.add(sessionOf(request), update.write) };
  });

  app.post('/api/revert', async (request) => {
    await performWrite(pastOf(request), offers.take(sessionOf(request), pick(request.body, 'offer')['offer']));
    return {};
  });

  app.post('/api/undelete', async (request): Promise<Undeletion> => {
    const { dryRun, skipExisting } = pick(request.body, 'dryRun', 'skipExisting');
    return undeleteWithNotes(pastOf(request), {
      ...pick(request.body, ...NAMED, 'at'),
      dryRun: dryRun === 'true' ? 'All' : undefined,
      skipExisting: skipExisting === 'true' ? 'true' : undefined,
    });
  });
}

/** Returns some fields of a query or a body as text. */
function pick(source: unknown, ...names: readonly string[]): PastParameters {
  const given = Object.entries(source ?? {}).filter(([name]) => names.includes(name));
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}
