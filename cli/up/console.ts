import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../base/error-message.ts';
import { writePrivate } from '../../pki/store.ts';
import { readKubeconfig } from '../flags/kubeconfig.ts';
import type { LocalCluster } from './cluster.ts';

export interface UpConsoleOptions {
  /** 0 picks a free port. */
  readonly port: number;
  readonly cluster: LocalCluster;
  readonly dataDir: string;
  /** Prints a line to the terminal. */
  readonly print: (line: string) => void;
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
    const running = await startConsole({
      port,
      apiServers: { ...apiServers, urls: cluster.endpoints().apiservers.map(({ url }) => url) },
      identity,
      store: await cluster.storeAccess(),
      observeBackup: (await import('../status/console-backup.ts')).observeBackup,
      kill: (name) => cluster.kill(name),
      onSignIn: (_, next) => void signedIn(next).catch((error: unknown) => printLine(messageOf(error))),
    });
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
