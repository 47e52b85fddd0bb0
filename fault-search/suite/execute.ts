import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { InjectorLink } from '../../fault-injection/link.ts';
import { SUITE_SOCKET, serveSuiteSocket } from '../../fault-injection/suite-channel.ts';
import { SUITE_ERRORS } from '../../fault-injection/suite-variables.ts';
import { kubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { createHome, isolatedEnvironment } from '../isolation.ts';
import { type Exit, type GroupOptions, ProcessGroup } from '../process-group.ts';
import { SUITE_LIMITS } from './limits.ts';

/** What all runs of one `keelson chaos test` share. */
export interface Session {
  /** A private temporary folder. */
  readonly folder: string;
  /** The folder of `keelson envtest`. */
  readonly assets: string;
  readonly signal: AbortSignal;
  /** Whether each write comes with its stack, which takes time. */
  readonly wantsStacks: boolean;
}

/** How a command ended, and what became of its servers. */
interface Ending extends Exit {
  readonly hasServer: boolean;
  /** The distinct errors with which servers exited. */
  readonly serverErrors: readonly string[];
}

interface Execution extends GroupOptions {
  readonly linkOf: (server: number) => InjectorLink;
  readonly timeoutMs?: number | undefined;
  /** Kills the command, as the end of the session does. */
  readonly stop?: AbortSignal;
}

const placesIn = (folder: string) => ({ home: join(folder, 'home'), kubeconfig: join(folder, 'no-cluster') });

/** Creates the default kubeconfig of a session's commands. With an empty one, clients would try localhost:8080. */
export async function isolateSession(folder: string): Promise<void> {
  const places = placesIn(folder);
  writeFileSync(places.kubeconfig, kubeconfig('https://127.0.0.1:1', undefined, undefined), { mode: 0o600 });
  await createHome(places.home, places.kubeconfig);
}

/**
 * Runs a command whose envtest starts Keelson, and waits until it and its API servers have exited. The end of the
 * session kills it.
 */
export async function execute(
  { folder, assets, signal }: Session,
  command: readonly string[],
  { linkOf, timeoutMs, stop, ...options }: Execution,
): Promise<Ending> {
  const sockets: Socket[] = [];
  const listener = createServer((socket) => serveSuiteSocket(socket, linkOf(sockets.push(socket))));
  const address = join(folder, 'socket');
  await once(listener.listen(address), 'listening');
  const errorFile = join(folder, 'server-errors');
  writeFileSync(errorFile, '');
  const env = {
    KUBEBUILDER_ASSETS: assets,
    ...isolatedEnvironment(options.env, placesIn(folder)),
    // These take precedence over the KUBEBUILDER_ASSETS of a Makefile.
    TEST_ASSET_ETCD: join(assets, 'etcd'),
    TEST_ASSET_KUBE_APISERVER: join(assets, 'kube-apiserver'),
    [SUITE_SOCKET]: address,
    [SUITE_ERRORS]: errorFile,
    // A process that is killed leaves its temporary files behind.
    TMPDIR: folder,
  };
  const group = new ProcessGroup(command, { ...options, env });
  const kill = (): void => group.signal('SIGKILL');
  const runDeadline = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs);
  signal.addEventListener('abort', kill);
  stop?.addEventListener('abort', kill);
  if (signal.aborted) kill();
  const exit = await group.exited;
  signal.removeEventListener('abort', kill);
  clearTimeout(runDeadline);
  // envtest puts its servers in their own process groups. They exit when they notice that their parent has.
  const exitDeadline = setTimeout(() => {
    for (const socket of sockets) socket.destroy();
  }, SUITE_LIMITS.serverExitMs);
  await once(listener.close(), 'close');
  clearTimeout(exitDeadline);
  const serverErrors = [...new Set(readFileSync(errorFile, 'utf8').split('\n').filter(Boolean))];
  return { ...exit, hasServer: sockets.length > 0, serverErrors };
}
