import { Command } from 'commander';
import { withCertificates } from '../../config/backup-options.ts';
import { memberOptions } from '../../config/member/options.ts';
import { loadServerSettings } from '../../config/server-sources.ts';
import { tableOf } from '../../config/settings.ts';
import { checkApiServer, checkMember } from '../../master/process/preflight.ts';
import { addSettings } from '../flags/add-flags.ts';

/** `keelson server`: a member and an API server in one process, without a socket between them. */
export function serverCommand(exit: (code: number) => void): Command {
  const command = new Command('server')
    .summary('run a member and an API server in one process')
    .description(
      'Runs one store member and one API server on it in the same process. Takes the flags of `keelson member` and of `keelson apiserver`.\nWith --init or --join it is a master of a highly available cluster: it manages its own certificates and membership in --data-dir (default: ./keelson-server), and runs the workload controllers and the scheduler.',
    );
  const given = addSettings(command, { ...tableOf('master'), ...tableOf('server') }, 'server');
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
    const sources = loadServerSettings(given, process.env);
    if (sources.settings.mode === 'master') {
      const [{ runMaster }, { pathsOf }] = await Promise.all([
        import('../../master/run.ts'),
        import('../../master/directory.ts'),
      ]);
      const paths = pathsOf(sources.settings.get('data-dir'));
      return exit(await runMaster({ settings: sources.settings, paths, environment: process.env }, sources.notices));
    }
    const options = memberOptions(sources.settings);
    const { apiServerSettings } = await import('../../config/apiserver/options.ts');
    const settings = apiServerSettings(sources.settings.withDefaults({ 'cert-dir': `${options.config.dataDir}-pki` }));
    const [{ createLogger, logNotices }, { runMember }] = await Promise.all([
      import('../../master/process/log.ts'),
      import('../../master/member/run.ts'),
    ]);
    await checkMember(options);
    await checkApiServer(settings);
    const logger = createLogger(options.log, { server: options.config.name });
    logNotices(logger, [...sources.notices, ...options.notices]);
    // While the member waits for its disk, load the remaining modules and generate the API server's keys.
    const certificates = { layout: 'server', path: settings.certDir } as const;
    const starting = runMember(withCertificates(options, certificates), logger);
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
