import { scryptSync } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { constants, cp, lchown, lstat, stat } from 'node:fs/promises';
import { createServer } from 'node:https';
import { nodeKms } from '../../apiserver/store/encryption/kms.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { openArchive } from '../../history/archive/open.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { nodeFiles } from '../../io/node/files.ts';
import { nodeNetwork } from '../../io/node/network.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { withScratch } from '../../io/node/scratch.ts';
import { terminalUser } from '../../io/node/terminal.ts';
import { limitRequestWait } from '../../io/request-wait.ts';
import { sendOnce } from '../../kube-client/connections.ts';
import { selfSigned } from '../../pki/certificate.ts';
import { printProgress } from '../archive/progress.ts';
import { diagnose } from '../process/connection.ts';
import { bindOnce, checkDirectory } from '../process/preflight.ts';
import type { Host } from './host.ts';
import { HOST_LIMITS } from './limits.ts';

/** Each guess costs 32 MiB. Machines share nothing but the token, so the salt is fixed. */
const SCRYPT = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 1024 * 1024 };

/** This machine, for an API server's process. An `import()` of the storage would slow down that process's bundle. */
export const servingHost: Host = {
  clock: nodeClock,
  random: nodeRandom,
  disk: nodeDisk,
  files: nodeFiles,
  network: nodeNetwork,
  environment: process.env,
  connect: connectKvClient,
  diagnose,
  send: sendOnce,
  callKms: nodeKms.callKms,
  serve,
  lookup: async (name) => (await lookup(name, { all: true }).catch(() => [])).map(({ address }) => address),
  bindOnce,
  openArchive,
  openStorage: () => Promise.reject(new Error('an API server opens no storage')),
  checkDirectory,
  withScratch,
  copyStore: (from, to) => {
    // A master that was killed leaves the socket of its lock behind.
    const filter = async (path: string): Promise<boolean> => !(await lstat(path)).isSocket();
    return cp(from, to, { filter, recursive: true, dereference: true, mode: constants.COPYFILE_FICLONE });
  },
  copyOwner: async (path, from) => {
    const { uid, gid } = await stat(from);
    if (process.getuid?.() === 0 && uid !== 0) await lchown(path, uid, gid);
  },
  stretchToken: (token) => scryptSync(token, 'keelson pre-shared token', 52, SCRYPT),
  get isTerminal() {
    return process.stdout.isTTY;
  },
  terminalUser,
  print: (line) => void process.stdout.write(`${line}\n`),
  printProgress,
  warn: (line) => void process.stderr.write(`keelson: warning: ${line}\n`),
};

async function serve(...[address, respond]: Parameters<Host['serve']>): Promise<() => void> {
  const { callMs, discoveryConnections } = HOST_LIMITS;
  const { certificatePem: cert, keyPem: key } = selfSigned(['localhost'], { nowMs: Date.now(), validityYears: 1 });
  const server = createServer({ cert, key, handshakeTimeout: callMs }, ({ url = '', headers }, response) => {
    // A connection whose handshake was under way outlives the listener.
    const answer = server.listening ? respond(url, headers.authorization ?? '') : undefined;
    response
      .writeHead(answer?.status ?? 503, { connection: 'close' })
      .end(answer?.text ?? 'this master is not ready\n');
  });
  server.maxConnections = discoveryConnections;
  limitRequestWait(server, callMs);
  await once(server.setTimeout(callMs).listen(address), 'listening');
  server.on('error', () => undefined); // A failed accept loses only that connection.
  return () => server.close().closeAllConnections();
}
