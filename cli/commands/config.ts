import { Command } from 'commander';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import type { Listing } from '../../server/master/settings/listing.ts';
import { addSettings } from '../flags/add-flags.ts';
import { columns } from '../run/columns.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { addOutput, printLine } from './output.ts';

const GET_FLAGS = {
  ...MASTER_DIRECTORY_FLAG,
  all: { type: 'switch', help: 'include the settings that have their default' },
} as const;

const CHANGE_FLAGS = {
  ...MASTER_DIRECTORY_FLAG,
  'dry-run': { type: 'switch', help: 'check the change, and apply nothing' },
  'allow-data-loss': { type: 'switch', help: 'accept a retention or key file that loses existing backups' },
  force: { type: 'switch', help: 'accept a prefix, store, range or issuer that existing objects or tokens do not fit' },
} as const;

const loadCommands = () => import('../../server/master/settings/commands.ts');

/** `keelson config`: the settings that all masters of a cluster share. */
export function configCommand(exit: (code: number) => void): Command {
  const set = leafCommand('config set')
    .summary('change settings on all masters, one master at a time')
    .description(
      'Changes settings on all masters, one at a time, and reverts them if a master does not become ready.\nA file is read on this machine, and its content is sent to all masters.',
    )
    .argument('<NAME=VALUE...>', 'a flag of keelson server without its dashes, and the new value')
    .addHelpText(
      'after',
      '\nExample:\n  keelson config set audit-policy-file=policy.yaml audit-log-path=/var/log/keelson/audit.log',
    );
  const unset = leafCommand('config unset')
    .summary('return settings to their defaults on all masters')
    .argument('<NAME...>', 'a setting');
  return new Command('config')
    .summary('show and change the settings that all masters share')
    .addCommand(getCommand())
    .addCommand(addChange(set, parseAssignments))
    .addCommand(addChange(unset, (names) => names.map((name) => [name, undefined])))
    .addCommand(diffCommand(exit));
}

function getCommand(): Command {
  const command = leafCommand('config get')
    .summary('show each value with its source')
    .argument('[NAME...]', 'the settings to show');
  const given = addSettings(command, GET_FLAGS);
  const print = addOutput(command);
  return command.action(async (texts: readonly string[]) => {
    const names = texts.map((await loadCommands()).requireClusterName);
    const isAll = parseFlags(GET_FLAGS, given).get('all');
    const listing = await list(masterDirectory(given));
    const settings = listing.settings.filter(({ name, source, masters }) =>
      names.length > 0 ? names.includes(name) : isAll || source !== 'default' || masters.length > 0,
    );
    print({ ...listing, settings }, formatTable(settings));
  });
}

function diffCommand(exit: (code: number) => void): Command {
  const command = leafCommand('config diff').summary(
    'show where masters differ from the cluster; exit code 1 if any does',
  );
  const given = addSettings(command, MASTER_DIRECTORY_FLAG);
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const listing = await list(masterDirectory(given));
    const settings = listing.settings
      .map((setting) => ({ ...setting, masters: setting.masters.filter(({ differs }) => differs) }))
      .filter(({ masters }) => masters.length > 0);
    const isEqual = settings.length === 0 && listing.warnings.length === 0;
    const verdict = isEqual
      ? "All masters run with the cluster's settings."
      : 'No difference was found, but the comparison is incomplete.';
    print({ ...listing, settings }, settings.length > 0 ? formatTable(settings) : verdict);
    exit(isEqual ? EXIT.ok : EXIT.failure);
  });
}

type Assignment = readonly [name: string, text: string | undefined];

function addChange(command: Command, parse: (words: readonly string[]) => readonly Assignment[]): Command {
  const given = addSettings(command, CHANGE_FLAGS);
  return command.action(async (words: readonly string[]) => {
    const flags = parseFlags(CHANGE_FLAGS, given);
    const { requireClusterName, setSettings } = await loadCommands();
    const assignments = parse(words).map(([name, text]) => [requireClusterName(name), text] as const);
    const [repeated] = assignments.find(([name], i) => assignments.findIndex(([other]) => other === name) < i) ?? [];
    if (repeated !== undefined)
      throw new UsageError(`${repeated} is given twice; separate the items of a list with commas`);
    const options = {
      isDryRun: flags.get('dry-run'),
      isForced: flags.get('force'),
      allowsDataLoss: flags.get('allow-data-loss'),
      print: printLine,
    };
    await setSettings(await localMachine(masterDirectory(given)), new Map(assignments), options);
    if (options.isDryRun) return;
    printLine("The cluster's settings are changed.");
    const podSubnet = new Map(assignments).get('cluster-cidr');
    if (podSubnet !== undefined) await publishNetwork(masterDirectory(given), podSubnet);
  });
}

/** The change of the settings stands even if this fails. */
async function publishNetwork(root: string, podSubnet: string): Promise<void> {
  const { publishPodNetwork } = await import('../../server/master/membership/node-token.ts');
  await publishPodNetwork(await localMachine(root), podSubnet.replaceAll(' ', '')).catch((error: Error) =>
    printLine(`warning: set podSubnet in the ConfigMap kube-system/kubeadm-config yourself: ${error.message}`),
  );
}

/** Also accepts `NAME VALUE`, as `git config` and `kubectl config set` do. */
function parseAssignments(words: readonly string[]): readonly Assignment[] {
  const [first = '', second] = words;
  if (words.length === 2 && !first.includes('=')) return [[first, second]];
  return words.map((word) => {
    const at = word.indexOf('=');
    if (at < 1) throw new UsageError(`"${word}" is not NAME=VALUE`);
    return [word.slice(0, at), word.slice(at + 1) || undefined];
  });
}

async function list(root: string): Promise<Listing> {
  const listing = await (await import('../../server/master/settings/listing.ts')).listSettings(
    await localMachine(root),
  );
  for (const warning of listing.warnings) process.stderr.write(`keelson: warning: ${warning}\n`);
  return listing;
}

function formatTable(settings: Listing['settings']): string {
  const rows = settings.flatMap(({ name, value, source, masters }) => [
    [name, value, source],
    ...masters.map((master) => [`  on ${master.name}`, master.value, master.source]),
  ]);
  return columns([
    ['SETTING', 'VALUE', 'SOURCE'],
    ...rows.map((row) => row.map((cell) => cell.replaceAll('\n', ' ') || '(none)')),
  ]);
}
