import { resolve } from 'node:path';
import type { Command } from 'commander';
import { printable } from '../../base/printable.ts';
import { shell } from '../../base/shell-word.ts';
import type { Given } from '../../config/flag.ts';
import { MASTER_DIRECTORY_FLAG, masterDirectory } from '../../config/master-flags.ts';
import { APISERVER_SETTINGS } from '../../config/table/apiserver.ts';
import { MASTER_SETTINGS } from '../../config/table/master.ts';
import { EXIT, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { onInterrupt } from '../../io/node/signals.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';
import { localMachine } from './machine.ts';
import { addOutput, printLine } from './output.ts';

const ACTIONS = {
  check: {
    type: 'switch',
    help: "compare Keelson's servers with the running ones, list what differs, and change nothing",
  },
  finish: { type: 'switch', help: 'on one master, when all run Keelson: replace etcd and the other programs' },
  abandon: { type: 'switch', help: 'on each master, instead of --finish: go back to the kube-apiserver' },
  export: { type: 'output', help: 'on one master, after --finish: stop all API servers, and save the store' },
  revert: { type: 'file', help: "on each master: go back to kubeadm's programs with the file of --export" },
} as const;
const NAMES = Object.keys(ACTIONS) as (keyof typeof ACTIONS)[];
const ACCEPT = 'accept-differences';
/** The flags of keelson server that decide on the result of --check. */
const SERVER_FLAGS = { [ACCEPT]: MASTER_SETTINGS[ACCEPT], 'emulated-version': APISERVER_SETTINGS['emulated-version'] };
const FLAGS = {
  ...ACTIONS,
  'allow-data-loss': {
    type: 'switch',
    help: "with --export: continue without asking if kubeadm's release would drop fields or objects",
  },
  ...SERVER_FLAGS,
  ...MASTER_DIRECTORY_FLAG,
} as const;

/** `keelson adopt`: the steps before and after `keelson server --adopt`. */
export function adoptCommand(exit: (code: number) => void): Command {
  const command = leafCommand('adopt')
    .summary('move a running kubeadm cluster to Keelson, or back')
    .description(
      'Checks, finishes or undoes the adoption of a kubeadm cluster. Every step can be repeated after an interruption. --check exits with 1 if it finds a blocker.',
    )
    .argument('[directory]', "kubeadm's directory, for --check (default: /etc/kubernetes)");
  const given = addSettings(command, FLAGS);
  const print = addOutput(command);
  command.addHelpText(
    'after',
    `
Examples:
  keelson adopt --check                    on each master
  keelson server --adopt /etc/kubernetes   on each master, one at a time
  keelson adopt --finish                   on one master`,
  );
  return command.allowExcessArguments(false).action(async (directory?: string) => {
    const flags = parseFlags(FLAGS, given);
    const [action, second] = NAMES.filter((name) => flags.get(name));
    if (action === undefined || second !== undefined)
      throw new UsageError(`give exactly one of --${NAMES.join(', --')}`);
    if (flags.has('allow-data-loss') && action !== 'export') throw new UsageError('--allow-data-loss needs --export');
    if (action === 'check') return exit(await check(directory, { given, print }));
    if (directory !== undefined || command.opts()['output'] !== 'text')
      throw new UsageError('only --check takes a directory and -o');
    const misplaced = Object.keys(SERVER_FLAGS).find((name) => given.has(name));
    if (misplaced !== undefined) throw new UsageError(`only --check and keelson server take --${misplaced}`);
    const machine = await localMachine(masterDirectory(given));
    const commands = await import('../../server/master/adopt/commands.ts');
    if (action === 'revert') return commands.revert(machine, flags.get(action), printLine);
    if (action !== 'export') return commands[action](machine, printLine);
    return commands.exportTo(machine, flags.get(action), {
      print: printLine,
      allowsDataLoss: flags.get('allow-data-loss'),
      save: (await import('../../history/archive/snapshot-save.ts')).saveSnapshot,
    });
  });
}

async function check(
  path: string | undefined,
  { given, print }: { readonly given: Given; readonly print: ReturnType<typeof addOutput> },
): Promise<number> {
  const directory = resolve(path ?? (await import('../../server/kubeadm/manifests.ts')).KUBEADM_DIRECTORY);
  const { previewAdoption } = await import('../../server/master/adopt/preview.ts');
  const { describeFinding } = await import('../../server/kubeadm/findings.ts');
  const { loadServerSettings } = await import('../../config/server-sources.ts');
  // The master will read the same file and variables.
  const flags = new Map([['adopt', directory], ...[...given].filter(([name]) => name in SERVER_FLAGS)]);
  const { settings } = loadServerSettings(flags, process.env);
  // Only an exit removes the temporary copy of the keys.
  onInterrupt(() => process.exit(EXIT.failure));
  const printProgress = (line: string): void => void process.stderr.write(`${line}\n`);
  const { kubeadm, findings, objects, compared } = await previewAdoption(settings, printProgress);
  const adoptable = findings.blockers.length === 0;
  const etcd = kubeadm.etcdPeer === undefined ? 'external' : 'stacked';
  const names = new Set(findings.all.flatMap(({ name }) => name ?? []));
  const canAccept = findings.blockers.some(({ name }) => name !== undefined);
  const lines = [
    ...findings.all.map((finding) => printable(`${finding.severity}: ${describeFinding(finding)}`)),
    ...(canAccept
      ? [`To accept findings, give this command and ${shell`keelson server --${ACCEPT}=${[...names].join()}`}`]
      : []),
    `Compared on both servers: ${[...compared.aspects, `${compared.objects} objects`].join(', ')}.`,
    `Checked ${directory} and ${objects} objects in its ${etcd} etcd: this master ${adoptable ? 'can' : 'cannot'} be adopted.`,
  ];
  print({ adoptable, etcd, objects, compared, settings: kubeadm.settings, findings: findings.all }, lines.join('\n'));
  return adoptable ? 0 : EXIT.failure;
}
