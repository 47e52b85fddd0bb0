import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../../base/assert.ts';
import { shell } from '../../../base/shell-word.ts';
import { EXIT, ExitError } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import type { Clock, Logger } from '../../../io/interfaces.ts';
import type { MasterRecord } from '../state/directory.ts';
import {
  describeGeneration,
  FIRST,
  type Generation,
  type KnownGenerations,
  merge,
  reconcile,
  supersedes,
  threatens,
} from '../state/generation/generation.ts';
import { readGeneration, writeGeneration } from '../state/generation/records.ts';
import type { Peer, Scout } from './scout.ts';

/** A master whose directory is locked. */
export interface GenerationHost {
  readonly clock: Clock;
  readonly logger: Logger;
  record(): MasterRecord;
  updateRecord(change: Partial<MasterRecord>): Promise<void>;
  readonly root: string;
  readonly scout: Scout;
}

/** What a master learned before its member started. */
export interface Survey {
  /** Whether its cluster has a quorum without it. */
  readonly isClusterRunning: boolean;
  readonly isArchiveRead: boolean;
  readonly peers: readonly Peer[];
  readonly known: readonly Generation[];
}

const NOTHING: Survey = { isClusterRunning: false, isArchiveRead: false, peers: [], known: [] };

/**
 * Decides whether a master may start its member. `readStored` reads the store's generation without serving the store.
 * Errors: ExitError if a later generation has replaced its cluster.
 */
export async function checkStart(host: GenerationHost, readStored: () => Promise<Generation>): Promise<Survey> {
  const { state, lineage } = host.record();
  if (state === 'joining' || state === 'promoting') {
    await host.updateRecord({ lineage: undefined });
    return { ...NOTHING, isClusterRunning: true };
  }
  if (state === 'founding' && lineage === undefined) {
    await keep(host, { generation: FIRST });
    return NOTHING;
  }
  const survey = await surveyOthers(host);
  const { successors: marked = [] } = knownOf(host);
  const findSuccessors = (): readonly Generation[] => {
    const own = survey.known.reduce(merge, generationOf(host));
    return [...marked, ...survey.known].filter((other) => threatens(other, own));
  };
  // A running cluster decides for itself, unless this master has fenced itself already.
  if (survey.isClusterRunning && marked.length === 0) return survey;
  if (marked.length === 0 && findSuccessors().length > 0) {
    // The copy may be outdated: an earlier release keeps none, and a record can be lost.
    const stored = await readStored().catch(() => undefined);
    if (stored !== undefined) await keep(host, { generation: reconcile(stored, lineage?.generation) });
  }
  const successors = findSuccessors();
  if (successors.length > 0) throw await fenceSelf(host, successors, survey.peers);
  if (marked.length > 0 || knownOf(host).generation !== undefined)
    await keep(host, { generation: survey.known.reduce(merge, generationOf(host)), successors: undefined });
  return survey;
}

/** Asks the master's peers, the former masters and the archive. The first sign that its cluster runs ends the wait. */
async function surveyOthers(host: GenerationHost): Promise<Survey> {
  const { successors } = knownOf(host);
  const own = generationOf(host);
  const isOwnCluster = ({ generation, hasQuorum }: Peer): boolean => hasQuorum && generation.id === own.id;
  const urls = new Set([...host.record().others, ...formerUrlsOf(host)]);
  const peers: Peer[] = [];
  const archived = await new Promise<readonly Generation[] | undefined>((resolve) => {
    const asked = [...urls].map(async (url) => {
      const peer = await host.scout.ask(url);
      if (peer !== undefined) peers.push(peer);
      if (peer !== undefined && isOwnCluster(peer) && successors === undefined) resolve(undefined);
    });
    void Promise.all([host.scout.readArchive(), ...asked]).then(([found]) =>
      resolve(found && [...found.values()].flat()),
    );
  });
  return {
    isClusterRunning: peers.some(isOwnCluster),
    isArchiveRead: archived !== undefined,
    peers: [...peers],
    known: [...peers.map(({ generation }) => generation), ...(archived ?? [])],
  };
}

/** Marks the master as superseded, and returns the error with which it exits. */
export async function fenceSelf(
  host: GenerationHost,
  found: readonly Generation[],
  peers: readonly Peer[],
): Promise<ExitError> {
  const own = generationOf(host);
  const ordered = found.toSorted((a, b) => a.number - b.number);
  const successors = [...new Map(ordered.map((each) => [each.id, each])).values()];
  const latest = ordered.at(-1);
  assert(latest !== undefined, 'a master fences itself only for a successor');
  assert(
    found.every((other) => supersedes(other, own)),
    'a successor has a higher number, and names this generation',
  );
  await keep(host, { successors }).catch((err: unknown) => host.logger.error({ err }, 'cannot record the successor'));
  // A cluster that has run on answers by outliving the successor, which lifts the mark at the next start.
  const running = peers.find(({ generation, hasQuorum }) => hasQuorum && generation.id === own.id);
  if (running !== undefined)
    await Promise.all(successors.map((generation) => host.scout.notify(running.url, { generation })));
  const { others } = host.record();
  const left = others.filter((url) => !peers.some((peer) => peer.url === url && peer.generation.id !== own.id));
  // While that can happen, the service manager must try again.
  const mayBeRunning = 2 * left.length > others.length + 1;
  return new ExitError(
    mayBeRunning ? EXIT.failure : EXIT.removed,
    `a restore or recovery has replaced this cluster: this master belongs to ${describeGeneration(own)}, and ${describeGeneration(latest)} succeeds it. It serves nothing, and its data is intact. To use this machine again, move the contents of ${host.root} away and join. If that was a trial or a mistake, stop it and run: ${shell`keelson cluster resume --data-dir ${host.root}`}`,
    { action: 'rejoin' },
  );
}

/** Brings the master's copy up to date, and then the store. Errors: StoreError; DiskError. */
export async function synchronize(
  host: GenerationHost,
  kv: KvClient,
  { mayWrite }: { readonly mayWrite: boolean },
): Promise<void> {
  const stored = await readGeneration(kv);
  const generation = reconcile(stored.generation, knownOf(host).generation);
  await keep(host, { generation });
  if (mayWrite && !isDeepStrictEqual(generation, stored.generation)) await writeGeneration(kv, generation, stored);
}

/** Returns the addresses of former masters that are not those of current ones. */
export function formerUrlsOf(host: GenerationHost): readonly string[] {
  const { clientUrl, others } = host.record();
  return generationOf(host).formerUrls.filter((url) => url !== clientUrl && !others.includes(url));
}

export const generationOf = (host: GenerationHost): Generation => knownOf(host).generation ?? FIRST;

const knownOf = (host: GenerationHost): KnownGenerations => host.record().lineage ?? {};

/** Changes the master's record of generations durably. */
export const keep = (host: GenerationHost, change: KnownGenerations): Promise<void> =>
  host.updateRecord({ lineage: { ...knownOf(host), ...change } });
