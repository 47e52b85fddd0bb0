import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';

/** The longest delay that Node's timers support. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * Closes a connection when the peer's certificate, or another in its chain, expires. A client with a new certificate
 * then reconnects. `onEnd` is called first.
 */
export function endWhenExpired(socket: TLSSocket, onEnd: () => void): void {
  const shown: Partial<DetailedPeerCertificate> | null = socket.getPeerCertificate(true);
  if (shown?.raw === undefined || !socket.authorized) return;
  const untilMs = endOfChain(shown as DetailedPeerCertificate);
  if (!Number.isFinite(untilMs)) return;
  let timer: NodeJS.Timeout | undefined;
  const wait = (): void => {
    const leftMs = untilMs - Date.now();
    if (leftMs >= 0) {
      timer = setTimeout(wait, Math.min(leftMs + 1, LONGEST_TIMER_MS)).unref();
      return;
    }
    onEnd();
    socket.destroy();
  };
  wait();
  socket.once('close', () => clearTimeout(timer));
}

/** Returns the earliest expiry time in a chain. A root is its own issuer. */
function endOfChain(certificate: DetailedPeerCertificate): number {
  let untilMs = Number.POSITIVE_INFINITY;
  const seen = new Set<DetailedPeerCertificate>();
  for (let one: DetailedPeerCertificate | undefined = certificate; one !== undefined && !seen.has(one); ) {
    seen.add(one);
    untilMs = Math.min(untilMs, Date.parse(one.valid_to));
    one = one.issuerCertificate;
  }
  return untilMs;
}
