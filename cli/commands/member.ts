import { VERSION } from '../../base/version.ts';
import { parseGoFlags } from '../../config/member/go-flags.ts';
import { withImageDirectory } from '../../config/member/image-directory.ts';
import { type MemberOptions, memberOptions } from '../../config/member/options.ts';
import { loadMemberSettings } from '../../config/member/sources.ts';
import type { Notice } from '../../config/settings-file.ts';
import { MEMBER_SETTINGS } from '../../config/table/member.ts';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { ETCD_SERVER_VERSION } from '../../etcd-client/etcd-version.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { checkFirstArchive } from '../../server/archive/new-archive.ts';
import { runDeclaredMember } from '../../server/declared-member.ts';
import { runMember } from '../../server/member/run.ts';
import { createLogger, logNotices } from '../../server/process/log.ts';
import { checkMember } from '../../server/process/preflight.ts';
import { IN_NEW_CLUSTER, runUntilStopped, SUPERVISED } from '../../server/process/shutdown.ts';
import { runRetriable } from '../../server/process/transient.ts';
import { supervisedMember } from '../up/supervised-member.ts';
import { memberHelp } from './member-help.ts';

/**
 * Runs one store member until it is asked to stop, and returns the exit code. `name` is the name under which the
 * program was invoked (`etcd` through a link of that name). Test builds can replace some of the I/O interfaces.
 */
export function runMemberCommand(name: string, args: readonly string[], io: Partial<MemberIo> = {}): Promise<number> {
  return runRetriable((useDirectory) => run(name, args, { io, useDirectory }));
}

/** Errors: UsageError, before anything is written. */
async function run(
  name: string,
  args: readonly string[],
  { io, useDirectory }: { readonly io: Partial<MemberIo>; readonly useDirectory: (path: string) => void },
): Promise<number> {
  if (args[0] === 'gateway' || args[0] === 'grpc-proxy')
    throw new UsageError(`'${args[0]}' is not supported: connect clients to the members directly`);
  const { given, wantsHelp, wantsVersion } = parseGoFlags(MEMBER_SETTINGS, args);
  if (wantsHelp || wantsVersion) {
    process.stdout.write(wantsHelp ? memberHelp(name) : versionText());
    return EXIT.ok;
  }
  const loaded = loadMemberSettings(given, process.env);
  const sources = await withImageDirectory(loaded);
  useDirectory(sources.settings.get('data-dir') || `${sources.settings.get('name')}.etcd`);
  const options = { ...memberOptions(sources.settings), isOpenByDefault: loaded.image?.isOpen === true };
  await checkMember(options);
  await checkFirstArchive(options);
  const logger = createLogger(options.log, { member: options.config.name });
  // `keelson up` serves its members' clients with and without TLS on purpose.
  const isKnown = ({ fields }: Notice): boolean => process.env[SUPERVISED] !== undefined && 'client-url' in fields;
  logNotices(logger, [...sources.notices, ...options.notices.filter((notice) => !isKnown(notice))]);
  const isInNewCluster = process.env[SUPERVISED] === IN_NEW_CLUSTER;
  const chosen = isInNewCluster ? inNewCluster(options) : options;
  const { declared } = chosen;
  const member =
    declared === undefined
      ? await supervisedMember((faulty) => runMember(chosen, logger, { ...faulty, ...io }), logger)
      : await runDeclaredMember({ ...chosen, declared }, logger, io);
  return runUntilStopped(() => member.close(), { logger, ended: member.ended, ready: member.ready });
}

/** No older cluster can have this token, so a founding member need not listen for one. */
const inNewCluster = ({ config, ...rest }: MemberOptions): MemberOptions => ({
  ...rest,
  config: { ...config, limits: { ...config.limits, foundingListenMs: 0 } },
});

/** Returns the version text in etcd's format, because scripts parse its first line. */
function versionText(): string {
  return `etcd Version: ${ETCD_SERVER_VERSION}\nKeelson Version: ${VERSION}\nNode Version: ${process.version}\n`;
}
