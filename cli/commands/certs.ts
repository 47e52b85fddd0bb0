import { Command } from 'commander';
import { givenDirectory, INSTALLATION_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { KEY_TYPES } from '../../pki/keys.ts';
import { consentOn } from '../../server/host/consent.ts';
import { addSettings } from '../flags/add-flags.ts';
import { columns } from '../run/columns.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { addOutput, printLine } from './output.ts';

/** `keelson certs`: the certificates of a master or of a local cluster. */
export function certsCommand(): Command {
  const command = new Command('certs').summary(
    'list, rotate or revoke the certificates of a master or a local cluster',
  );
  return command.addCommand(listCommand()).addCommand(rotateCommand()).addCommand(revokeCommand());
}

const LIST_FLAGS = {
  ...INSTALLATION_FLAG,
  clients: { type: 'switch', help: 'list the client certificates that the masters have issued or seen' },
} as const;

function listCommand(): Command {
  const command = leafCommand('certs list').summary('list the certificates and when they expire');
  const given = addSettings(command, LIST_FLAGS);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    if (parseFlags(LIST_FLAGS, given).get('clients')) return print(...(await clientsOf(masterDirectory(given))));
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

async function clientsOf(root: string): Promise<readonly [data: unknown, text: string]> {
  const { listClients } = await import('../../server/master/revocation/commands.ts');
  const listed = (await listClients(await localMachine(root))).map(({ issuedMs, expiresMs, ...rest }) => ({
    ...rest,
    issued: new Date(issuedMs).toISOString(),
    expires: new Date(expiresMs).toISOString(),
  }));
  const rows = listed.map(({ serial, user, groups, issued, expires, isRevoked, master }) =>
    [
      serial,
      user,
      groups.join(),
      `${issued.slice(0, 19)}Z`,
      expires.slice(0, 10),
      isRevoked ? 'revoked' : master === undefined ? 'valid' : `used by ${master}`,
    ]
      // Users choose their names, which must not control the terminal.
      .map((cell) => cell.replace(/\p{Cc}/gu, '?')),
  );
  return [listed, columns([['SERIAL', 'USER', 'GROUPS', 'ISSUED', 'EXPIRES', 'STATE'], ...rows])];
}

const REVOKE_FLAGS = {
  ...INSTALLATION_FLAG,
  user: {
    type: 'list',
    value: 'NAME',
    separator: '\n',
    help: 'revoke all certificates that this user has received so far; repeatable',
  },
  unlisted: { type: 'switch', help: 'with --user: accept a name of which the cluster knows no certificate' },
  before: { type: 'text', value: 'TIME', help: 'with --user: spare those issued after this time, such as "10m ago"' },
} as const;

function revokeCommand(): Command {
  const command = leafCommand('certs revoke')
    .summary('make all masters reject a client certificate')
    .description('Revokes one certificate or all of a user, and closes their connections. This cannot be undone.')
    .argument('[certificate]', 'a kubeconfig, a PEM file, or a serial number from keelson certs list --clients');
  const given = addSettings(command, REVOKE_FLAGS);
  return command.allowExcessArguments(false).action(async (certificate: string | undefined) => {
    const flags = parseFlags(REVOKE_FLAGS, given);
    const users = flags.get('user');
    if ((certificate === undefined) === (users.length === 0))
      throw new UsageError('name either a certificate or a --user');
    if (flags.has('before') && users.length === 0) throw new UsageError('--before needs --user');
    const [{ revoke }, { parseTime }] = await Promise.all([
      import('../../server/master/revocation/commands.ts'),
      import('../../backup/parse-time.ts'),
    ]);
    const nowMs = Date.now();
    const untilMs = flags.has('before') ? parseTime(flags.get('before'), nowMs) : nowMs;
    if (untilMs === undefined || untilMs > nowMs)
      throw new UsageError('--before must be a time in the past, such as "10m ago"');
    await revoke(
      await localMachine(masterDirectory(given)),
      certificate === undefined ? { users, untilMs, allowsUnlisted: flags.get('unlisted') } : { certificate },
      printLine,
    );
  });
}

const ROTATE_FLAGS = {
  ...INSTALLATION_FLAG,
  ca: { type: 'switch', help: 'replace the CAs and the service-account key on all masters; the old ones stay trusted' },
  finish: { type: 'switch', help: 'with --ca: stop trusting the old ones' },
  'allow-lockout': {
    type: 'switch',
    help: 'with --finish: continue without asking if nodes or users have no new certificate',
  },
  force: { type: 'switch', help: 'the same as --allow-lockout' },
  'key-type': {
    type: 'text',
    value: 'TYPE',
    help: 'with --ca: type of the new keys',
    derived: 'that of the old ones',
    choices: KEY_TYPES,
    normalize: (text: string) => text.toUpperCase(),
  },
  timeout: { type: 'duration', help: 'with --ca: how long to wait for the next master', default: '5m' },
} as const;

function rotateCommand(): Command {
  const command = leafCommand('certs rotate')
    .summary('issue the certificates again, or replace the CAs')
    .description(
      'Issues the certificates in a data directory again, with new keys, and updates its kubeconfig. Running servers use them within five seconds. Without --ca, the CAs stay, so the previous certificates are valid until they expire. If --ca is interrupted, the masters continue.',
    );
  const given = addSettings(command, ROTATE_FLAGS);
  return command.allowExcessArguments(false).action(async () => {
    const flags = parseFlags(ROTATE_FLAGS, given);
    const keyType = flags.has('key-type') ? flags.get('key-type') : undefined;
    if (keyType !== undefined && (!flags.get('ca') || flags.get('finish')))
      throw new UsageError('--key-type needs --ca, without --finish');
    const accepting = (['allow-lockout', 'force'] as const).find((name) => flags.get(name));
    if (accepting !== undefined && !flags.get('finish')) throw new UsageError(`--${accepting} needs --finish`);
    if (flags.get('ca')) {
      const machine = await localMachine(masterDirectory(given));
      const options = {
        isFinal: flags.get('finish'),
        consent: consentOn(machine, 'allow-lockout', accepting !== undefined),
        keyType,
        timeoutMs: flags.get('timeout'),
        print: printLine,
      };
      const { rotateAuthorities } = await import('../../server/master/keys/rotate.ts');
      return rotateAuthorities(machine, options);
    }
    if (flags.get('finish')) throw new UsageError('--finish needs --ca');
    const { rotateCertificates } = await import('../certs/commands.ts');
    for (const file of await rotateCertificates(givenDirectory(given))) printLine(`rotated ${file}`);
  });
}
