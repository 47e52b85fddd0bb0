import { randomInt } from 'node:crypto';
import { isIP } from 'node:net';
import type { Command } from 'commander';
import { logLevelOf } from '../../config/log-level.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { Access } from '../../kube-client/access.ts';
import type { KubeContext } from '../../kube-client/kubeconfig.ts';
import { assertCanListen } from '../../server/process/preflight.ts';
import { runRetriable } from '../../server/process/transient.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';

const BALANCE_FLAGS = {
  listen: {
    type: 'text',
    value: 'ADDRESS:PORT',
    help: 'address to listen on; port 0 picks a free one',
    default: '127.0.0.1:6443',
  },
  servers: { type: 'urls', help: 'API servers, separated by commas (required)' },
  kubeconfig: {
    type: 'file',
    help: 'CA and credentials with which the balancer checks the servers and learns of further ones (default: anonymous checks of --servers only)',
  },
  context: { type: 'text', value: 'NAME', help: 'the context of the kubeconfig (default: its current context)' },
  'learn-file': {
    type: 'output',
    help: 'learn of further servers, also without --kubeconfig, and remember them in this file',
  },
  'log-level': { type: 'text', value: 'LEVEL', help: 'debug, info, warn or error', default: 'info' },
} as const;

/** `keelson balance`: one address for all API servers. */
export function balanceCommand(exit: (code: number) => void): Command {
  const command = leafCommand('balance')
    .summary('serve one address for all API servers')
    .description('Forwards each connection to a ready API server. TLS passes through unchanged.');
  const given = addSettings(command, BALANCE_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  keelson balance --servers https://10.0.0.1:6443,https://10.0.0.2:6443,https://10.0.0.3:6443
  keelson balance --listen 127.0.0.1:7443 --servers https://10.0.0.1:6443 --kubeconfig admin.kubeconfig`,
  );
  const run = async (): Promise<number> => {
    const flags = parseFlags(BALANCE_FLAGS, given);
    const level = logLevelOf(flags.get('log-level'));
    const listen = listenAddress(flags.get('listen'));
    const urls = serverUrls(flags.get('servers'), listen);
    const [
      { startBalancer },
      { Monitor },
      { Servers },
      { createLogger },
      { runUntilStopped },
      { readKubeconfig },
      { reread },
      { openLearnFile },
    ] = await Promise.all([
      import('../../server/balance/balancer.ts'),
      import('../../server/balance/monitor.ts'),
      import('../../server/balance/servers.ts'),
      import('../../server/process/log.ts'),
      import('../../server/process/shutdown.ts'),
      import('../flags/kubeconfig.ts'),
      import('../../server/process/reread.ts'),
      import('../../server/balance/learn-file.ts'),
    ]);
    const choice = { kubeconfig: flags.get('kubeconfig'), context: flags.get('context') };
    if (choice.context && !choice.kubeconfig) throw new UsageError('--context needs --kubeconfig');
    const read = (): Access => (flags.has('kubeconfig') ? accessOf(readKubeconfig(choice)) : {});
    let access = read();
    await assertCanListen([{ flag: 'listen', ...listen }]);
    const servers = new Servers(urls, { firstTurn: randomInt(2 ** 30) });
    const balancer = await startBalancer(servers, listen);
    const logger = createLogger({ level, format: 'json', outputs: ['stderr'] }, {});
    logger.info({ url: balancer.url }, 'balancing');
    const use = (changed: Access): void => {
      access = changed;
    };
    const stopRereading = reread(read, use, { logger, what: 'the kubeconfig' });
    const warn = (problem: string): void => logger.warn({ problem }, 'cannot use --learn-file');
    const monitor = new Monitor(servers, {
      ...(flags.has('kubeconfig') && { access: () => access, learns: true }),
      ...(flags.has('learn-file') && { file: await openLearnFile(flags.get('learn-file'), warn), learns: true }),
      onChange: (server, problem) =>
        problem === undefined
          ? logger.info({ server }, 'API server is ready')
          : logger.warn({ server, problem }, 'API server is not ready'),
      onDrop: (server, reason) => logger.warn({ server, reason }, 'closing the connections to an API server'),
      onLearnFailure: (problem) => logger.warn({ problem }, 'cannot learn the API servers'),
    });
    const stop = (): Promise<void> => {
      stopRereading();
      monitor.close();
      return balancer.close();
    };
    return runUntilStopped(stop, { logger });
  };
  return command.allowExcessArguments(false).action(async () => exit(await runRetriable(run)));
}

interface Address {
  readonly host: string;
  readonly port: number;
}

function listenAddress(text: string): Address {
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]*)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? (plain === '' ? '0.0.0.0' : plain === 'localhost' ? '127.0.0.1' : plain) ?? '';
  if (isIP(host) === 0 || Number(port) > 65_535)
    throw new UsageError(
      `invalid value "${text}" for --listen: must be an IP address and a port, such as 127.0.0.1:6443`,
    );
  return { host, port: Number(port) };
}

function serverUrls(urls: readonly string[], listen: Address): readonly string[] {
  if (urls.length === 0) throw new UsageError('--servers needs at least one URL');
  const isWildcard = ['0.0.0.0', '::'].includes(listen.host);
  const own = isWildcard || listen.host === '127.0.0.1' ? [listen.host, '127.0.0.1', 'localhost'] : [listen.host];
  return urls.map((url) => {
    const { protocol, hostname, port } = new URL(url);
    if (protocol !== 'https:')
      throw new UsageError(`invalid value "${url}" for --servers: URL must begin with https://`);
    if (Number(port || 443) === listen.port && own.includes(hostname.replace(/^\[|\]$/g, '')))
      throw new UsageError(`invalid value "${url}" for --servers: it is the balancer's own address`);
    return url;
  });
}

/** The checks take the route of the forwarded connections, which use no proxy. */
const accessOf = ({ apiServers, identity }: KubeContext): Access => ({ ...apiServers, ...identity, proxy: undefined });
