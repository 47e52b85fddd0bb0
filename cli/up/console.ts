import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../base/error-message.ts';
import type { KeptSession } from '../../console/sessions.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { writePrivate } from '../../pki/store.ts';
import { bindOnce } from '../../server/process/preflight.ts';
import { readKubeconfig } from '../flags/kubeconfig.ts';
import type { LocalCluster } from './cluster.ts';

export interface UpConsoleOptions {
  /** 0 takes the directory's last port, or else a free one. */
  readonly port: number;
  readonly cluster: LocalCluster;
  readonly dataDir: string;
  /** Prints a line to the terminal. */
  readonly print: (line: string) => void;
}

/** The content of DIR/console.json, with which an open page continues after a restart. */
interface Kept {
  readonly port: number;
  readonly sessions: readonly KeptSession[];
}

/**
 * Starts the console of a ready local cluster. A failure is reported, and the cluster continues without it. The sign-in
 * link grants administrator rights, so it is written to a private file and to a terminal, but never to redirected
 * output.
 */
export async function openConsole(options: UpConsoleOptions): Promise<{ close(): Promise<void> } | undefined> {
  const { port, cluster, dataDir, print: printLine } = options;
  const file = join(dataDir, 'console-link');
  const linkOn = async (stream: { readonly isTTY?: boolean }, link: string): Promise<string> => {
    await writePrivate(file, `${link}\n`);
    return stream.isTTY === true ? link : `the link in ${file}`;
  };
  const signedIn = async (next: string): Promise<void> =>
    printLine(`a browser has signed in to the console; for the next one: ${await linkOn(process.stderr, next)}`);
  try {
    const { startConsole } = await import('../../console/server.ts');
    const { apiServers, identity } = readKubeconfig(cluster);
    const keptFile = join(dataDir, 'console.json');
    const last = await readKept(keptFile);
    let saving = Promise.resolve();
    const save = (sessions: readonly KeptSession[]): Promise<void> => {
      const text = JSON.stringify({ port: Number(new URL(running.url).port), sessions } satisfies Kept);
      saving = saving.then(() => writePrivate(keptFile, text)).catch((error: unknown) => printLine(messageOf(error)));
      return saving;
    };
    const running = await startConsole({
      port: port || (await lastOrFree(last.port)),
      apiServers: { ...apiServers, urls: cluster.endpoints().apiservers.map(({ url }) => url) },
      identity,
      store: await cluster.storeAccess(),
      observeBackup: (await import('../status/console-backup.ts')).observeBackup,
      kill: (name) => cluster.kill(name),
      kept: { sessions: last.sessions, save },
      onSignIn: (_, next) => void signedIn(next).catch((error: unknown) => printLine(messageOf(error))),
    });
    await save(last.sessions);
    process.stdout.write(`\nConsole, for one browser: ${await linkOn(process.stdout, running.link)}\n`);
    return {
      close: async () => {
        await running.close();
        await rm(file, { force: true });
      },
    };
  } catch (error) {
    const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
    const why = isTaken ? `port ${port} is in use; choose another with --console-port` : messageOf(error);
    printLine(`cannot start the console: ${why}`);
    return undefined;
  }
}

/** The system's own choice would be a port that any connection can take while the cluster is stopped. */
async function lastOrFree(last: number): Promise<number> {
  if (last !== 0 && (await bindOnce('127.0.0.1', last)) === undefined) return last;
  return (await freePorts(1))[0] ?? 0;
}

/** A file that is missing or damaged only costs a new sign-in. */
async function readKept(path: string): Promise<Kept> {
  try {
    const { port, sessions } = JSON.parse(await readFile(path, 'utf8')) as Kept;
    if (Number.isInteger(port) && Array.isArray(sessions)) return { port, sessions };
  } catch {
    // as for a new directory
  }
  return { port: 0, sessions: [] };
}
