import { Command } from 'commander';
import { APISERVER_FLAGS, PREFIX_FLAG } from '../../config/apiserver/flags.ts';
import { grouped } from '../../config/apiserver/groups.ts';
import { withCertificates } from '../../config/backup-options.ts';
import { type Flag, type Given, isForCompatibility } from '../../config/flag.ts';
import { MASTER_FLAGS } from '../../config/master-flags.ts';
import { FEATURE_GATES } from '../../config/member/feature-gates.ts';
import { MEMBER_FLAGS, MEMBER_SECTIONS } from '../../config/member/flags.ts';
import { guardedMemberOptions } from '../../config/member/options.ts';
import { memberSettings, withPlaces } from '../../config/member/sources.ts';
import { checkApiServer, checkMember } from '../../master/process/preflight.ts';
import { addFlags } from '../flags/add-flags.ts';
import { isMaster, serveAsMaster } from './server-master.ts';

const OF_API_SERVER: readonly Flag[] = grouped([...APISERVER_FLAGS, PREFIX_FLAG]);
const OF_MEMBER: readonly Flag[] = [
  ...MEMBER_SECTIONS.flatMap(({ title, flags }) => flags.map((flag) => ({ ...flag, group: `Member: ${title}` }))),
  ...MEMBER_FLAGS.filter(isForCompatibility),
].filter(({ name }) => !OF_API_SERVER.some((flag) => flag.name === name));

/** `keelson server`: a member and an API server in one process, without a socket between them. */
export function serverCommand(exit: (code: number) => void): Command {
  const command = new Command('server')
    .summary('run a member and an API server in one process')
    .description(
      'Runs one store member and one API server on it in the same process. Takes the flags of `keelson member` and of `keelson apiserver`.\nWith --init or --join it is a master of a highly available cluster: it manages its own certificates and membership in --data-dir (default: ./keelson-server), and runs the workload controllers and the scheduler.',
    );
  const given = addFlags(command, [...MASTER_FLAGS, ...OF_MEMBER, ...OF_API_SERVER]);
  command.addHelpText(
    'after',
    `
Examples:
  keelson server --init
  keelson server --join https://10.0.0.1:6443 --token TOKEN
  keelson server --data-dir ./keelson
  keelson server --data-dir ./keelson --secure-port 6443 --listen-client-urls http://127.0.0.1:2379`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const sources = memberSettings(
      MEMBER_FLAGS,
      withGates(given, (name) => FEATURE_GATES.includes(name)),
      process.env,
    );
    if (isMaster(given, sources))
      return exit(await serveAsMaster(given, { sources, apiServer: apiServerGiven(given) }));
    const options = withPlaces(sources, () => guardedMemberOptions(sources.settings));
    const { apiServerSettings } = await import('../../config/apiserver/options.ts');
    const settings = apiServerSettings(
      new Map([['cert-dir', `${options.config.dataDir}-pki`], ...apiServerGiven(given)]),
    );
    const [{ createLogger, logNotices }, { runMember }] = await Promise.all([
      import('../../master/process/log.ts'),
      import('../../master/member/run.ts'),
    ]);
    await checkMember(options);
    await checkApiServer(settings);
    const logger = createLogger(options.log, { server: options.config.name });
    logNotices(logger, [...sources.notices, ...options.notices]);
    // This member shares its thread with the API server, so it polls only if --busy-poll is set.
    const busyPollMs = sources.settings.has('busy-poll') ? options.busyPollMs : 0;
    // While the member waits for its disk, load the remaining modules and generate the API server's keys.
    const certificates = { layout: 'server', path: settings.certDir } as const;
    const starting = runMember(withCertificates({ ...options, busyPollMs }, certificates), logger);
    const kv = starting.then((member) => member.kv);
    kv.catch(() => undefined); // reported by `starting`
    const serving = import('../../master/apiserver/run.ts').then(({ runApiServer }) =>
      runApiServer(settings, kv, logger, { archive: options.backup }),
    );
    const [member, server] = await Promise.all([starting, serving]).catch(async (error: unknown) => {
      await (await starting).close();
      throw error;
    });
    const { runUntilStopped } = await import('../../master/process/shutdown.ts');
    const stop = async (): Promise<void> => {
      await server.close();
      await member.close();
    };
    exit(
      await runUntilStopped(stop, {
        logger,
        ended: member.ended,
        ready: member.ready,
        delayMs: settings.tuning.shutdownDelayMs,
      }),
    );
  });
}

/** Returns the API server's flags. A flag that both halves have may be given in etcd's spelling. */
function apiServerGiven(given: Given): Given {
  const own = new Map([...given].filter(([name]) => OF_API_SERVER.some((flag) => flag.name === name)));
  const version = own.get('tls-min-version');
  if (version !== undefined) own.set('tls-min-version', String(version).replace(/^TLS1\.(\d)$/, 'VersionTLS1$1'));
  return withGates(own, (name) => !FEATURE_GATES.includes(name) || name.startsWith('All'));
}

/** Returns the flags with only some of the feature gates, because each half rejects those of the other. */
function withGates(given: Given, isKept: (name: string) => boolean): Given {
  const pairs = given.get('feature-gates')?.split(',') ?? [];
  const kept = pairs.filter((pair) => isKept(pair.replace(/=.*/, '').trim()));
  const flags = new Map(given);
  flags.delete('feature-gates');
  return kept.length === 0 ? flags : flags.set('feature-gates', kept.join());
}
