import { createFailure } from '../../../config/usage-error.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { sleep } from '../../../io/timers.ts';
import { retry } from '../../../server/host/wait.ts';
import { digestOf } from '../../../server/master/state/keys/authorities.ts';
import { masterLeaves } from '../../../server/master/state/keys/credentials.ts';
import { type ClusterSettings, textIn } from '../../../server/master/state/settings/values.ts';
import type { Credentials } from './keys.ts';
import { SETTING } from './settings.ts';
import { type MasterProcess, PATHS, type Site } from './site.ts';

/** One certificate of each CA, because issuing takes much of a run's time. */
export const LEAVES = masterLeaves(PATHS, { apiHosts: [], storeHosts: [] }).filter(({ hosts }) => hosts !== undefined);

const START_MS = 1500;

/** A model of a master's API server: it loads its keys when it starts, and is ready once it has read the store. */
export class ModelApiServer {
  digest = '';
  readonly #site: Site;
  readonly #process: MasterProcess;
  readonly #kv: KvClient;
  #settings: ClusterSettings;

  constructor(site: Site, process: MasterProcess, kv: KvClient, settings: ClusterSettings) {
    this.#settings = settings;
    this.#site = site;
    this.#process = process;
    this.#kv = kv;
  }

  async start(): Promise<void> {
    const [site, process, settings] = [this.#site, this.#process, this.#settings];
    const { clock, machine } = process;
    const credentials = await loadCredentials(site, process);
    this.digest = digestOf(credentials.authorities);
    await sleep(clock, START_MS * site.prng.unit());
    if (textIn(settings.values, SETTING).endsWith(`-${site.memberIds.get(machine.name)}`))
      throw createFailure(`--${SETTING} is unusable`);
    await retry(clock, () => this.#kv.memberList({ linearizable: true }), { timeoutMs: Number.POSITIVE_INFINITY });
    const { all, writing } = settings.keys;
    const nameOf = ({ secret }: (typeof all)[number]): string => site.keyNames.nameOf('secrets', secret);
    const uses = [...credentials.uses, ...all.filter(({ name }) => name === writing).map(nameOf)];
    const accepts = [...credentials.accepts, ...all.map(nameOf)];
    process.serving = { ...credentials, uses, accepts, settings };
    // A removed master may run for a while, and nothing is promised about it.
    for (const other of site.processes.values())
      if (other.serving !== undefined && !site.isVoter(other.machine))
        site.record({ type: 'stopped', master: other.machine.name });
    if (site.isVoter(machine)) site.record({ type: 'serving', master: machine.name, uses, accepts });
  }

  restart(settings = this.#settings): Promise<void> {
    this.#settings = settings;
    const site = this.#site;
    const leases = new Set<bigint>(site.store?.leaseIds());
    const expired = [...site.processes].flatMap(([name, { lease }]) =>
      lease === undefined || leases.has(lease) ? [] : name,
    );
    // A crash fails the restart in progress, and the dead process's handler would begin another.
    if (!this.#process.run.isOver) site.record({ type: 'restarting', master: this.#process.machine.name, expired });
    this.#process.serving = undefined;
    return this.start();
  }
}

/** Reads the keys on a process's disk, which its connections to the store use from then on. */
export async function loadCredentials({ keyNames }: Site, process: MasterProcess): Promise<Credentials> {
  const { disk } = process;
  const authorities = await loadAuthorities(PATHS, disk);
  process.tls = await keyNames.describe(authorities, { leaves: LEAVES, disk });
  return { ...process.tls, authorities };
}
