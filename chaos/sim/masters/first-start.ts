import { createFailure } from '../../../config/usage-error.ts';
import { sleep } from '../../../io/timers.ts';
import type { Member } from '../../../proto/gen/etcd.ts';
import { CALL } from '../../../server/host/limits.ts';
import { decideFormation, type Sighting } from '../../../server/master/membership/formation.ts';
import { findPredecessor } from '../../../server/master/membership/predecessor.ts';
import { conflictOf, type JoinGrant } from '../../../server/master/membership/protocol.ts';
import { type MasterRecord, writeRecord } from '../../../server/master/state/directory.ts';
import { createAuthorities, replaceAuthorities } from '../../../server/master/state/keys/authorities.ts';
import { MASTER_LIMITS } from '../../../server/master/state/limits.ts';
import type { ClusterSettings } from '../../../server/master/state/settings/values.ts';
import { reach } from './clients.ts';
import { copyOf, writeCopy } from './settings.ts';
import { type MasterProcess, PATHS, type Site } from './site.ts';

/** The --join of every machine. Further machines are not listed. */
const LISTED = ['m1', 'm2', 'm3'].map((name) => `https://${name}:6443`);
const EXCHANGE_MS = 200;

/** Decides whether a blank machine founds or joins, and writes its keys and its record. Errors: ExitError. */
export async function prepareBlank(site: Site, process: MasterProcess): Promise<MasterRecord> {
  const {
    machine: { name },
    run,
    clock,
    disk,
  } = process;
  process.instance = `${name}#${run.number}`;
  const formation = await decideFormation(
    { type: 'blank', instance: process.instance, urls: LISTED },
    { clock, exchange: (url) => askMachine(site, process, url), say: (line) => site.say(name, line) },
  );
  process.instance = undefined;
  const grant =
    formation.action === 'join' ? await requestGrant(site, process, site.prng.pick(formation.urls)) : undefined;
  await disk.makeDirectory(PATHS.pki);
  await replaceAuthorities(PATHS, grant?.authorities ?? createAuthorities(clock.wallMs()), disk);
  if (grant !== undefined) await writeCopy(process, grant.settings);
  const record: MasterRecord = {
    formatVersion: 1,
    state: grant === undefined ? 'founding' : 'joining',
    name,
    address: name,
    apiUrl: `https://${name}:6443`,
    clientUrl: `http://${name}:2379`,
    peerUrl: peerUrlOf(name),
    others: grant?.endpoints ?? [],
    predecessor: grant?.predecessor,
    shared: {},
  };
  return writeRecord(PATHS, record, disk);
}

async function askMachine(site: Site, from: MasterProcess, url: string): Promise<Sighting> {
  await sleep(from.clock, EXCHANGE_MS * site.prng.unit());
  const other = reach(site, from, url);
  const localAddress = from.machine.name;
  if (other?.instance !== undefined) return { type: 'blank', instance: other.instance, urls: LISTED, localAddress };
  if ((await listMembers(from, other)) === undefined) return { type: 'unknown', reason: 'no response' };
  return { type: 'master', caHash: '', localAddress };
}

async function requestGrant(
  site: Site,
  from: MasterProcess,
  url: string,
): Promise<Pick<JoinGrant, 'authorities' | 'endpoints' | 'predecessor'> & { readonly settings: ClusterSettings }> {
  const { name } = from.machine;
  const host = reach(site, from, url);
  const all = await listMembers(from, host);
  if (all === undefined || host?.serving === undefined) throw createFailure(`no response from ${url}`);
  const { serving, network, clock, run } = host;
  const old = await Promise.race([findPredecessor(all, { peerUrl: peerUrlOf(name), network, clock }), run.died]);
  const members = all.filter((member) => member !== old);
  const conflict = conflictOf(members, { names: [name], peerUrl: peerUrlOf(name) });
  if (conflict !== undefined) throw createFailure(conflict);
  const endpoints = members.filter(({ isLearner }) => !isLearner).flatMap(({ clientURLs }) => clientURLs);
  return {
    authorities: serving.authorities,
    settings: copyOf(host.machine),
    endpoints,
    ...(old && { predecessor: old.ID.toString(16) }),
  };
}

/** Returns the members if `host` serves and has a quorum. */
async function listMembers(
  { clock }: MasterProcess,
  host: MasterProcess | undefined,
): Promise<readonly Member[] | undefined> {
  if (host?.serving === undefined || host.machine.isPaused) return undefined;
  const listed = host.run.client?.memberList({ linearizable: true }, CALL).catch(() => undefined);
  const response = await Promise.race([listed, sleep(clock, MASTER_LIMITS.callMs)]);
  await clock.turn();
  return response?.members;
}

const peerUrlOf = (name: string): string => `http://${name}:2380`;
