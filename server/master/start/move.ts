import { StoreError } from '../../../base/store-error.ts';
import { isLoopback } from '../../../config/member/exposure.ts';
import { createFailure, UsageError } from '../../../config/usage-error.ts';
import type { Host } from '../../host/host.ts';
import { CALL } from '../../host/limits.ts';
import { hostOf } from '../../host/url.ts';
import { storeRetries, using, waitFor } from '../../host/wait.ts';
import type { ClusterAccess } from '../../membership/changes.ts';
import { explainErrors } from '../../process/explain.ts';
import { editClusterInfo } from '../state/cluster-info.ts';
import type { Addresses } from '../state/derived-settings.ts';
import type { MasterMachine, MasterRecord } from '../state/directory.ts';
import { isOwnAddress } from '../state/ip-families.ts';
import { MASTER_LIMITS } from '../state/limits.ts';
import { connectTo } from '../state/store-client.ts';

/**
 * Returns the address of a master whose settings give none: the recorded one while the machine has it, or else its
 * entry in a list of the masters. No other is chosen, because the right interface may just not be up yet.
 * Errors: ExitError.
 */
export async function findOwnAddress(
  host: Host,
  { address }: MasterRecord,
  joinUrls: readonly string[],
): Promise<string> {
  if ((await host.bindOnce(address, 0)) !== 'EADDRNOTAVAIL') return address;
  const listed = await findListedAddress(host, joinUrls);
  if (listed !== undefined) return listed;
  throw createFailure(
    `${address} is not an address of this machine; to move the master, start it once with --advertise-address`,
  );
}

/** Returns this machine's address in a list of the masters. A single URL may be a virtual address that it holds now. */
export async function findListedAddress(host: Host, joinUrls: readonly string[]): Promise<string | undefined> {
  for (const listed of joinUrls.length > 1 ? await resolveHosts(host, joinUrls) : [])
    if (!isLoopback(listed) && isOwnAddress(listed)) return listed;
  return undefined;
}

/** Returns what the record of a voter needs for a start at `to`. Errors: UsageError. */
export async function planMove(
  known: MasterRecord,
  {
    to,
    machine,
    joinUrls,
  }: { readonly to: Addresses; readonly machine: MasterMachine; readonly joinUrls: readonly string[] },
): Promise<Pick<MasterRecord, 'move' | 'peers'>> {
  if (to.address !== known.address || to.peerUrl !== known.peerUrl) await assertCanMove(known, { to, machine });
  else if (known.move === undefined) return {};
  const hosts = (await resolveHosts(machine, joinUrls)).filter((host) => host !== to.address);
  const peers = known.peers
    ?.split(',')
    .map((peer) => (peer.startsWith(`${known.name}=`) ? `${known.name}=${to.peerUrl}` : peer));
  return { move: { fromApiUrl: known.move?.fromApiUrl ?? known.apiUrl, hosts }, ...(peers && { peers: peers.join() }) };
}

async function assertCanMove(
  known: MasterRecord,
  { to, machine }: { readonly to: Addresses; readonly machine: MasterMachine },
): Promise<void> {
  const reject = (reason: string): never => {
    throw new UsageError(`cannot move the master ${known.name} from ${known.peerUrl} to ${to.peerUrl}: ${reason}`);
  };
  if (known.state === 'promoting') reject('it has not finished joining; start it at its old address first');
  if (known.others.length > 0 && isLoopback(hostOf(to.peerUrl)) && !isLoopback(hostOf(known.peerUrl)))
    reject('the other masters cannot reach a loopback address');
  // Two copies of one member would vote twice.
  const list = await using(connectTo(machine, [known.clientUrl]), (old) =>
    old.memberList({ linearizable: false }, { timeoutMs: MASTER_LIMITS.oldAddressMs }),
  ).catch(() => undefined);
  if (list?.members.some(({ ID, name }) => ID === list.header?.memberId && name === known.name))
    reject('it is still running there; a further master joins with an empty directory');
}

/** Returns IP addresses, because the members' certificates have no names. Skips names that do not resolve. */
async function resolveHosts({ lookup }: Host, urls: readonly string[]): Promise<readonly string[]> {
  return (await Promise.all(urls.map(hostOf).map(lookup))).flat();
}

/** Records the peer URL of the member behind `cluster`, which has moved or was restored. Errors: ExitError. */
export function adoptPeerUrl({ cluster, clock }: ClusterAccess, peerUrl: string): Promise<void> {
  const adopt = async (): Promise<void> => {
    const { header, members } = await cluster.memberList({ linearizable: true }, CALL);
    const own = members.find(({ ID }) => ID === header?.memberId);
    if (own === undefined || own.peerURLs.join() === peerUrl) return;
    if (!members.some((other) => other !== own && other.peerURLs.includes(peerUrl)))
      return void (await cluster.memberUpdate({ ID: own.ID, peerURLs: [peerUrl] }, CALL));
    // Masters that swap addresses would wait for each other. This frees the old URL; peers ignore the scheme.
    const interim = peerUrl.replace('https:', 'http:');
    if (own.peerURLs.join() !== interim) await cluster.memberUpdate({ ID: own.ID, peerURLs: [interim] }, CALL);
    throw new StoreError('PEER_URL_EXISTS');
  };
  return explainErrors(
    waitFor({ ...storeRetries(clock), timeoutMs: MASTER_LIMITS.joinMs }, adopt),
    `cannot move this master to ${peerUrl}`,
  );
}

/** Updates the address for nodes in cluster-info, if it is the master's old one. Errors: UsageError, ExitError. */
export function publishMove(machine: MasterMachine, { move, apiUrl }: MasterRecord): Promise<void> {
  return editClusterInfo(machine, (kubeconfig) =>
    kubeconfig?.replace(/(?<=server: )\S+/, (server) => (server === move?.fromApiUrl ? apiUrl : server)),
  );
}
