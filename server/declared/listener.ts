import { StoreError } from '../../base/store-error.ts';
import type { MemberConfig } from '../../member/config.ts';
import { serveConnection } from '../../member/peers/acceptor.ts';
import { joiningIdentity } from '../../member/peers/hello.ts';
import { EMPTY_PEER_STATUS, type PeerStatus } from '../../proto/gen/peer.ts';
import type { PeerIo } from './peers.ts';

const ignore = (): void => undefined;

/**
 * Reports a waiting member's status on its peer addresses, and rejects the members that look for its old ID. Returns
 * the function that closes the listeners. Errors: NetworkError.
 */
export async function listenWhileWaiting(
  { listenPeerAddresses, serverVersion }: MemberConfig,
  { network, clock }: PeerIo,
  status: () => Partial<PeerStatus>,
): Promise<() => Promise<void>> {
  const options: Parameters<typeof serveConnection>[1] = {
    clock,
    self: joiningIdentity(serverVersion),
    isRemoved: () => false,
    onCall: (_, call) => {
      if (call.case !== 'peerStatus') throw new StoreError('NO_LEADER', 'this member waits to start');
      return { case: 'peerStatus', peerStatus: { ...EMPTY_PEER_STATUS, ...status() } };
    },
    onHello: ignore,
    onRaft: ignore,
    onRefused: ignore,
    onReceived: ignore,
    onCallBack: () => false,
  };
  const listeners: { close(): Promise<void> }[] = [];
  const close = async (): Promise<void> => void (await Promise.all(listeners.map((listener) => listener.close())));
  try {
    for (const address of listenPeerAddresses)
      listeners.push(await network.listen(address, (connection) => serveConnection(connection, options)));
  } catch (error) {
    await close();
    throw error;
  }
  return close;
}
