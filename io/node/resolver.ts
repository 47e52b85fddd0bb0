import { ADDRCONFIG } from 'node:dns';
import { lookup, lookupService, reverse } from 'node:dns/promises';
import { isIP, type LookupFunction } from 'node:net';
import { NameLookups } from '../name-lookups.ts';
import { nodeClock } from './clock.ts';
import { errnoOf } from './disk-error.ts';

/** Resolves names. A lookup that fails has no results. */
export interface Resolver {
  namesOf(address: string): Promise<readonly string[]>;
  addressesOf(name: string): Promise<readonly string[]>;
}

/** The whole process has one, because it has one thread pool. */
const lookups = new NameLookups((key) => (isIP(key) === 0 ? lookUpAddresses(key) : lookUpNames(key)), nodeClock);

/** The system's resolver. It returns only current answers, so that they can decide about access. */
export const systemResolver: Resolver = {
  namesOf: (address) => lookups.current(address).catch(() => []),
  addressesOf: (name) => lookups.current(name).catch(() => []),
};

/**
 * Resolves a peer's name for a socket, and falls back on its last known addresses. An outdated address does no harm,
 * because the peer proves its identity.
 */
export const lookUpPeer: LookupFunction = (name, { all }, done) => {
  lookups.currentOrLast(name).then(
    (addresses) => {
      const found = addresses.map((address) => ({ address, family: isIP(address) }));
      const [first] = found;
      if (first === undefined) done(unknownName(name), '');
      else if (all === true) done(null, found);
      else done(null, first.address, first.family);
    },
    (error: NodeJS.ErrnoException) => done(error, ''),
  );
};

async function lookUpAddresses(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true, hints: ADDRCONFIG }).catch(noneIfUnknown);
  return found.map(({ address }) => address);
}

/**
 * Returns the names of an address, from both the C library and DNS. The C library knows all sources of names, but
 * returns only one. In DNS, a Pod has a name for each of its Services.
 */
async function lookUpNames(address: string): Promise<readonly string[]> {
  const names = await Promise.all([
    lookupService(address, 0).then(({ hostname }) => [hostname], noneIfUnknown),
    reverse(address).catch(() => []),
  ]);
  return names.flat().map((name) => name.replace(/\.$/, ''));
}

function noneIfUnknown(error: unknown): readonly never[] {
  if (errnoOf(error) === 'ENOTFOUND') return [];
  throw error;
}

const unknownName = (name: string): NodeJS.ErrnoException =>
  Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' });
