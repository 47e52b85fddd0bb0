import type { Host } from './hosts.ts';
import type { Heal } from './machine-faults.ts';

/** Drops a share of the packets that `host` receives from `senders`. The opposite direction keeps working. */
export function dropFrom(host: Host, senders: readonly Host[], { percent = 100 } = {}): Promise<Heal> {
  const share = percent < 100 ? ` numgen random mod 100 < ${percent}` : '';
  return dropIncoming(
    host,
    senders.map(({ address }) => `ip saddr ${address}${share}`),
  );
}

/** Drops a share of the packets between `host` and `others`, in both directions. */
export function partition(
  host: Host,
  others: readonly Host[],
  options: { readonly percent?: number } = {},
): Promise<Heal> {
  return combine([dropFrom(host, others, options), ...others.map((other) => dropFrom(other, [host], options))]);
}

/** Drops all packets between any two of `hosts`. */
export function separate(hosts: readonly Host[]): Promise<Heal> {
  return combine(
    hosts.map((host) =>
      dropFrom(
        host,
        hosts.filter((other) => other !== host),
      ),
    ),
  );
}

/** Drops the packets of the open TCP connections among `hosts`, like a firewall that lost its state. New ones work. */
export function forgetConnections(hosts: readonly Host[]): Promise<Heal> {
  const forget = async (host: Host): Promise<Heal> => {
    const { stdout, stderr } = await host.run('ss', ['-Htn', 'state', 'established']);
    const matches = [...stdout.matchAll(/:(\d+) +(?:\[::ffff:)?([\d.]+)\]?:(\d+)/g)]
      .filter(([, , remote]) => hosts.some((other) => other !== host && other.address === remote))
      .map(([, port, remote, remotePort]) => `ip saddr ${remote} tcp sport ${remotePort} tcp dport ${port}`);
    if (matches.length === 0) throw new Error(`${host.address} has no connection to forget ${stderr}`);
    return dropIncoming(host, matches);
  };
  return combine(hosts.map(forget));
}

async function combine(faults: readonly Promise<Heal>[]): Promise<Heal> {
  const heals = await Promise.all(faults);
  return async () => void (await Promise.all(heals.map((heal) => heal())));
}

let tables = 0;

/** The receiver drops the packets, because TCP notices a drop on its own host and then does not back off. */
async function dropIncoming(host: Host, matches: readonly string[]): Promise<Heal> {
  const table = `ip fault${tables++}`;
  await runNft(host, [
    `add table ${table}`,
    `add chain ${table} in { type filter hook input priority 0; }`,
    ...matches.map((match) => `add rule ${table} in ${match} drop`),
  ]);
  return () => runNft(host, [`delete table ${table}`]);
}

async function runNft(host: Host, commands: readonly string[]): Promise<void> {
  const { code, stderr } = await host.run('nft', [commands.join('; ')]);
  if (code !== 0) throw new Error(`nft failed on ${host.address}: ${stderr}`);
}
