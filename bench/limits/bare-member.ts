import { connect, createServer, type Socket } from 'node:net';
import { POLLING_LIMITS, pollingOfThisThread } from '../../io/node/polling.ts';
import { BareLeader } from './bare-leader.ts';
import { BareLog } from './bare-log.ts';
import { WAITS, type WaitsFor } from './bare-members.ts';
import { CannedConnection, cannedAnswer, type OnRequests } from './canned-connection.ts';
import { readyAt } from './peer-process.ts';
import { onUnits, sendUnits } from './units.ts';

/**
 * A member without a store. A request waits only for the required network and disk operations, with as many bytes as a
 * log entry, and gets a canned response. It shows the limit that Node, the sockets and this machine's disk impose on
 * any store.
 */
const [waitsFor = '', members = '', logPath = '', leaderPort] = process.argv.slice(2);
const needs = (what: WaitsFor): boolean => WAITS.indexOf(waitsFor as WaitsFor) >= WAITS.indexOf(what);

/** Key, value, the ids of key, command and entry, checksums; without a write, a question. */
const entryBytes = needs('disks') ? 8 + 256 + 64 : 1;
const quorum = needs('majority') ? Math.floor(Number(members) / 2) + 1 : 1;

/** With a quorum of two, a follower's own request confirms the leader (raft/reading.ts). */
const isConfirmedByAsker = !needs('disks') && quorum <= 2;

/** They busy-poll for a single reading client, as Keelson's members do (docs/decisions/polling.md). */
const polling = pollingOfThisThread(waitsFor === 'majority' ? POLLING_LIMITS.usualWindowMs : 0);

/** Only keep-alives wait for the leader alone. */
const canned = cannedAnswer({ isOfLease: waitsFor === 'leader' });

/** The first byte of a connection between members; a client's first is that of HTTP/2's preface. */
const LOG = 0x4c;
const FORWARD = 0x46;

function serve(onRequests: OnRequests, onMember: (kind: number, socket: Socket) => void): void {
  readyAt(
    createServer((socket) => {
      socket.setNoDelay(true);
      socket.on('error', () => socket.destroy());
      socket.once('data', (first: Buffer) => {
        const kind = first[0] as number;
        if (kind === LOG || kind === FORWARD) {
          onMember(kind, socket);
          if (first.length > 1) socket.emit('data', first.subarray(1));
          return;
        }
        const connection = new CannedConnection(socket, canned, onRequests);
        connection.read(first);
        socket.on('data', (chunk: Buffer) => connection.read(chunk));
      });
    }),
  );
}

/** Calls back when entries are written, or immediately if no write is needed. */
async function openLog(onWritten: (entries: number) => void): Promise<(entries: number) => void> {
  if (!needs('disks')) return onWritten;
  const log = await BareLog.create(logPath, entryBytes, onWritten);
  return (entries) => log.push(entries);
}

async function lead(): Promise<void> {
  const write = await openLog((entries) => leader.onWritten(entries));
  const leader = new BareLeader({ quorum, entryBytes, write });
  serve(
    (count, answer) => {
      if (count === 1) polling.expect();
      leader.propose(count, answer);
    },
    (kind, socket) => {
      if (kind === LOG) leader.follow(socket);
      else
        onUnits(socket, entryBytes, (count) => {
          const answer = (): void => sendUnits(socket, 1, count);
          if (isConfirmedByAsker) answer();
          else leader.propose(count, answer);
        });
    },
  );
}

async function follow(port: number): Promise<void> {
  const [log, forward] = [toLeader(port, LOG), toLeader(port, FORWARD)];
  const write = await openLog((entries) => sendUnits(log, 1, entries));
  onUnits(log, entryBytes, (entries) => {
    if (entries === 1) polling.expect();
    write(entries);
  });
  const waiting: { readonly count: number; readonly answer: () => void }[] = [];
  let done = 0;
  onUnits(forward, 1, (count) => {
    done += count;
    for (let next = waiting[0]; next !== undefined && next.count <= done; next = waiting[0]) {
      done -= next.count;
      waiting.shift();
      next.answer();
    }
  });
  serve(
    (count, answer) => {
      waiting.push({ count, answer });
      sendUnits(forward, entryBytes, count);
    },
    (_, socket) => socket.destroy(),
  );
}

function toLeader(port: number, kind: number): Socket {
  const socket = connect(port, '127.0.0.1');
  socket.setNoDelay(true);
  socket.on('error', () => process.exit());
  socket.on('close', () => process.exit());
  socket.write(Buffer.of(kind));
  return socket;
}

if (!needs('leader'))
  serve(
    (_, answer) => answer(),
    (__, socket) => socket.destroy(),
  );
else await (leaderPort === undefined ? lead() : follow(Number(leaderPort)));
