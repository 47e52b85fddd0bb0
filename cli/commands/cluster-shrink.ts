import type { Command } from 'commander';
import { messageOf } from '../../base/error-message.ts';
import { clusterOf } from '../../config/member/initial-cluster.ts';
import { UsageError } from '../../config/usage-error.ts';
import { type Flags, parseFlags } from '../../config/values.ts';
import { nodeClock } from '../../io/node/clock.ts';
import type { TlsSource } from '../../io/node/tls/source.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { printLine } from './output.ts';

const SHRINK_FLAGS = {
  to: { type: 'text', value: 'NAME=URL,...', help: 'names and peer URLs of the members that stay' },
  from: { type: 'text', value: 'NAME=URL,...', help: 'names and peer URLs of all members that may be running' },
  cacert: { type: 'file', help: 'CA bundle that verifies the peer certificates' },
  cert: { type: 'file', help: 'a peer certificate' },
  key: { type: 'file', help: 'private key for --cert' },
  'insecure-skip-tls-verify': { type: 'switch', help: "do not verify the members' certificates" },
  wait: { type: 'duration', help: 'how long to wait for one of these members to run', default: '0s' },
  timeout: { type: 'duration', help: 'how long to wait for a quorum that allows the removals', default: '2m' },
  'skip-stopped': { type: 'switch', help: 'succeed without a quorum if none of the members to remove runs' },
  force: { type: 'switch', help: 'succeed although undeclared members are left, which may end the quorum' },
  'new-template': {
    type: 'text',
    value: 'ID',
    help: 'first fail if restarting the members of --to, from the last to the first, would stop one that the quorum needs',
  },
  'old-template': { type: 'text', value: 'ID', help: 'skip that check if this equals --new-template' },
  'skip-silent': { type: 'switch', help: 'pass that check if no member that responds is in a quorum' },
  'new-requests': {
    type: 'text',
    value: 'LINES',
    help: 'like --skip-silent, if --old-declaration lacks one of these requests for a restore or recovery',
  },
  'old-declaration': { type: 'text', value: 'LINES', help: 'the declaration that the members have now' },
  'dry-run': { type: 'switch', help: 'print the members that would be removed' },
} as const;

/** `keelson cluster shrink`: removes the members that a new declaration omits. */
export function shrinkCommand(): Command {
  const command = leafCommand('cluster shrink')
    .summary('remove the members that are no longer declared')
    .description(
      'Removes every member that --to does not name, one at a time, and only while the cluster keeps its quorum. Run it before you stop those members. It connects to the peer URLs of members that run with --declared-members. If all members are known to be stopped, it changes nothing and succeeds.',
    );
  const given = addSettings(command, SHRINK_FLAGS);
  command.addHelpText(
    'after',
    `
Example:
  keelson cluster shrink --to m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380`,
  );
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(SHRINK_FLAGS, given);
    if (flags.get('to') === '') throw new UsageError('--to is needed');
    const declared = clusterOf(flags.get('to'), 'to');
    const isSecure = declared.some(({ peerUrls }) => peerUrls.some((url) => url.startsWith('https:')));
    const stray = (['old-template', 'skip-silent', 'new-requests', 'old-declaration'] as const).find((name) =>
      flags.has(name),
    );
    if (stray !== undefined && !flags.has('new-template')) throw new UsageError(`--${stray} needs --new-template`);
    const [{ createNodeNetwork }, { checkRollout, hasNewRequest }, { shrinkCluster }] = await Promise.all([
      import('../../io/node/network.ts'),
      import('../../server/declared/rollout.ts'),
      import('../../server/declared/shrink.ts'),
    ]);
    const tls = isSecure ? await openPeerTls(flags) : undefined;
    const io = { clock: nodeClock, network: createNodeNetwork(tls === undefined ? {} : { tls }) };
    if (flags.has('new-template') && flags.get('new-template') !== flags.get('old-template'))
      await checkRollout(io, {
        declared,
        timeoutMs: flags.get('timeout'),
        skipsSilent: flags.get('skip-silent') || hasNewRequest(flags.get('new-requests'), flags.get('old-declaration')),
        print: printLine,
      });
    await shrinkCluster(io, {
      declared,
      former: flags.has('from') ? clusterOf(flags.get('from'), 'from') : undefined,
      waitMs: flags.get('wait'),
      timeoutMs: flags.get('timeout'),
      isDryRun: flags.get('dry-run'),
      skipsStopped: flags.get('skip-stopped'),
      isForced: flags.get('force'),
      print: printLine,
    });
  });
}

/** Returns undefined before the first installation has a certificate. A refused connection is seen without one. */
async function openPeerTls(flags: Flags<typeof SHRINK_FLAGS>): Promise<TlsSource | undefined> {
  if (!flags.has('cert') || !flags.has('key')) throw new UsageError('https peer URLs need --cert and --key');
  if (flags.get('skip-stopped') && !flags.files.exists(flags.get('cert'))) {
    printLine(`${flags.get('cert')} does not exist, so no running member will respond`);
    return undefined;
  }
  const { TlsSource } = await import('../../io/node/tls/source.ts');
  const settings = {
    certFile: flags.get('cert'),
    keyFile: flags.get('key'),
    ...(flags.has('cacert') && { trustedCaFile: flags.get('cacert') }),
    trustAnyServer: flags.get('insecure-skip-tls-verify'),
    requireClientCertificate: false,
    minVersion: 'TLS1.2',
  } as const;
  try {
    return new TlsSource(settings, () => undefined);
  } catch (error) {
    throw new UsageError(`cannot use the certificates: ${messageOf(error)}`, { cause: error });
  }
}
