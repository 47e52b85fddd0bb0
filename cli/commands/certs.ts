import { Command } from 'commander';
import { addFlags } from '../flags/add-flags.ts';
import { givenDirectory, INSTALLATION_FLAG } from '../flags/master-flags.ts';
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

function rotateCommand(): Command {
  const command = new Command('rotate')
    .summary('issue the certificates again, with new keys')
    .description(
      'Issues the certificates in a data directory again, with new keys, and updates its kubeconfig. Running servers use them within five seconds. The CAs stay, so the previous certificates are valid until they expire.',
    );
  const given = addFlags(command, [INSTALLATION_FLAG]);
  return command.allowExcessArguments(false).action(async () => {
    const { rotateCertificates } = await import('../certs/commands.ts');
    for (const file of await rotateCertificates(givenDirectory(given))) say(`rotated ${file}`);
  });
}
