import { apiServerSettings, readInAnyRelease } from '../config/apiserver/options.ts';
import { withCertificates } from '../config/backup-options.ts';
import { memberOptions } from '../config/member/options.ts';
import type { Notice } from '../config/settings-file.ts';
import { nodeClock } from '../io/node/clock.ts';
import { checkFirstArchive } from './archive/new-archive.ts';
import { startInProcess } from './in-process.ts';
import { runMember } from './member/run.ts';
import { createLogger, logNotices } from './process/log.ts';
import { checkApiServer, checkMember } from './process/preflight.ts';
import type { Service } from './process/shutdown.ts';
import type { Placement } from './start.ts';
import { withStoreDefaults } from './store-defaults.ts';

/** Returns the placement of `keelson server` without --init or --join: the member and the API server share a process. */
export function standalonePlacement(notices: readonly Notice[]): Placement<Service> {
  return async (settings, components) => {
    const options = memberOptions(settings);
    const given = settings.withDefaults({ 'cert-dir': `${options.config.dataDir}-pki` });
    const serving = readInAnyRelease(given);
    await checkMember(options);
    await checkFirstArchive(options);
    await checkApiServer(serving);
    const logger = createLogger(options.log, { server: options.config.name });
    logNotices(logger, [...notices, ...options.notices]);
    const { member } = await startInProcess(components, {
      member: () => runMember(withCertificates(options, { layout: 'server', path: serving.certDir }), logger),
      server: async (kv, signal) => {
        const { runApiServer } = await import('./apiserver/run.ts');
        const settled = await withStoreDefaults(given, await kv, { clock: nodeClock, logger, signal });
        return runApiServer(apiServerSettings(settled), kv, logger, { archive: options.backup });
      },
    });
    return { logger, ended: member.ended, ready: member.ready, delayMs: serving.tuning.shutdownDelayMs };
  };
}
