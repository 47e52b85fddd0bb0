import { Command } from 'commander';
import { type Flag, FlagReader } from '../../config/flag.ts';
import { givenDirectory, INSTALLATION_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { addFlags } from '../flags/add-flags.ts';
import { columns } from '../run/columns.ts';
import { addOutput, say } from './output.ts';

/** `keelson certs`: the certificates of a master or of a local cluster. */
export function certsCommand(): Command {
  const command = new Command('certs').summary('list or rotate the certificates of a master or a local cluster');
  return command.addCommand(listCommand()).addCommand(rotateCommand());
}

function listCommand(): Command {
  const command = new Command('list').summary('list the certificates and when they expire');
  const given = addFlags(command, [INSTALLATION_FLAG]);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const { listCertificates } = await import('../certs/commands.ts');
    const listed = listCertificates(givenDirectory(given));
    const rows = listed.map(({ file, expires, daysLeft, subject }) => [
      file,
      expires.slice(0, 10),
      String(daysLeft),
      subject,
    ]);
    print(listed, columns([['FILE', 'EXPIRES', 'DAYS', 'SUBJECT'], ...rows]));
  });
}

const ROTATE_FLAGS: readonly Flag[] = [
  INSTALLATION_FLAG,
  { name: 'ca', help: 'replace the CAs and the service-account key on all masters; the old ones stay trusted' },
  { name: 'finish', help: 'with --ca: stop trusting the old ones' },
  {
    name: 'timeout',
    value: 'DURATION',
    help: 'with --ca: how long to wait for the masters in each step',
    default: '5m',
  },
];

function rotateCommand(): Command {
  const command = new Command('rotate')
    .summary('issue the certificates again, or replace the CAs')
    .description(
      'Issues the certificates in a data directory again, with new keys, and updates its kubeconfig. Running servers use them within five seconds. Without --ca, the CAs stay, so the previous certificates are valid until they expire. If --ca is interrupted, run it again.',
    );
  const given = addFlags(command, ROTATE_FLAGS);
  return command.allowExcessArguments(false).action(async () => {
    const flags = new FlagReader(ROTATE_FLAGS, given);
    if (flags.bool('ca')) {
      const options = { isFinal: flags.bool('finish'), timeoutMs: flags.durationMs('timeout'), say };
      const { rotateAuthorities } = await import('../../master/pki/rotate-command.ts');
      return rotateAuthorities(masterDirectory(given), options);
    }
    if (flags.bool('finish')) throw new UsageError('--finish needs --ca');
    const { rotateCertificates } = await import('../certs/commands.ts');
    for (const file of await rotateCertificates(givenDirectory(given))) say(`rotated ${file}`);
  });
}
