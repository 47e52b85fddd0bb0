import { hash } from 'node:crypto';
import { messageOf } from '../../../base/error-message.ts';
import { Prng } from '../../../base/prng.ts';
import type { Host } from '../../../server/host/host.ts';
import { CallError } from '../../../server/process/connection.ts';
import { openSimArchive } from '../archive/proving-master.ts';
import { connectKms } from './kms.ts';
import type { Caller, Site } from './site.ts';
import type { Volume } from './storage.ts';
import { connectStore, dialStore } from './store-client.ts';

/** A process on a simulated machine. */
export interface Placed extends Caller {
  readonly site: Site;
  readonly volume: Volume;
  /** Names it in the trace. */
  readonly label: string;
  print(line: string): void;
}

/** Returns the machine as that process sees it. */
export function createHost(placed: Placed): Host {
  const { site, volume, process, address, label, print } = placed;
  const { world, prng, buckets } = site;
  const { clock } = process;
  const io = {
    ...volume.mount(process),
    clock,
    random: new Prng(prng.uint32()),
    network: process.bind(world.network.hostNamed(address)),
    soon: (run: () => void) => void Promise.resolve().then(run),
  };
  return {
    ...io,
    files: volume.files,
    environment: {},
    print,
    connect: (options) => connectStore(site, placed, options),
    diagnose: async (error, options, url) => {
      const problem = dialStore(site, placed, { ...options, url });
      if (typeof problem !== 'string') return new CallError('timeout', messageOf(error), error);
      return new CallError(problem.startsWith('unable to verify') ? 'untrusted' : 'other', problem, error);
    },
    send: (access, request) => site.send(placed, access, request),
    serve: async ({ port }, respond) =>
      site.listen(`${address}:${port}`, {
        process,
        respond: async ({ headers }, { url }) =>
          respond(new URL(url).pathname, String(headers?.['authorization'])) ?? { status: 503, text: '' },
      }),
    callKms: connectKms(site, placed),
    lookup: async (name) => [name],
    bindOnce: async () => undefined,
    openArchive: ({ target, keys }) => openSimArchive(buckets.open(target, { address, clock }), keys, prng),
    openStorage: async () => io,
    checkDirectory: () => undefined,
    withScratch: async (work) => {
      const directory = `/tmp/${io.random.hex(4)}`;
      await io.disk.makeDirectory(directory);
      return work(directory).finally(() => io.disk.removeTree(directory));
    },
    copyStore: () => Promise.reject(new Error('a life has no dry runs')),
    copyOwner: async () => undefined,
    stretchToken: (token) => hash('sha512', token, 'buffer').subarray(0, 52),
    terminalUser: () => undefined,
    printProgress: () => undefined,
    isTerminal: false,
    warn: (line) => site.note(() => `${label}: warning: ${line}`),
  };
}

/** Returns a function that reads a file in `pki/`. As in a running server, a missing file keeps its last content. */
export function followPki({ volume: { files } }: Placed): (name: string) => string {
  const last = new Map<string, string>();
  return (name) => {
    const path = `${ROOT}/pki/${name}`;
    if (files.exists(path)) last.set(name, files.read(path).toString());
    return last.get(name) ?? '';
  };
}

/** The master's directory on every machine. */
export const ROOT = '/master';
