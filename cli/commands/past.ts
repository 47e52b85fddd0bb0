import { Command } from 'commander';
import { EXIT } from '../../config/usage-error.ts';
import { addSettings } from '../flags/add-flags.ts';
import { PAST_ARCHIVE_FLAGS } from '../flags/past-flags.ts';
import type { ReadOptions, UndeleteOptions } from '../past/commands.ts';
import type { Dialog } from '../past/dialog.ts';
import type { RevertOptions } from '../past/revert.ts';
import { addOutput } from './output.ts';

const TIME = '2026-03-01T14:30:00Z, "2026-03-01 14:30" (local time), "10m ago" or a revision';
const OF_OBJECT = "namespace of the object (default: that of the kubeconfig's context)";
const SECRETS = ['--show-secrets', 'print the values of Secrets instead of masks'] as const;
const DATA_LOSS = ['--allow-data-loss', "also write what makes controllers destroy a volume's data"] as const;
const CASCADE = ['--allow-cascade', 'also write what makes controllers delete objects outside the selection'] as const;
const RERUN = [
  '--allow-rerun',
  'also bring back Jobs and Pods that have finished since, which then run again',
] as const;
const TOKENS = ['--allow-tokens', 'also bring back the Secrets of deleted tokens, which are then valid again'] as const;
const EMPTY_CLAIMS = ['--allow-empty-claims', 'from an archive: also create claims whose volumes are gone'] as const;
const YES = ['-y, --yes', 'do not ask for confirmation'] as const;

/** A plan must not precede a report in JSON. */
const dialogFor = async ({ output }: { readonly output: string }): Promise<Dialog> =>
  (await import('../past/dialog.ts')).terminalDialog(output === 'json' ? process.stderr : process.stdout);

const clusterCommand = (name: string): Command =>
  new Command(name)
    .option('--kubeconfig <FILE>', 'the cluster and the user (default: KUBECONFIG, then ~/.kube/config)')
    .option('--context <NAME>', 'the context of the kubeconfig (default: its current context)')
    .option('--data-dir <DIR>', "use the administrator's kubeconfig of this master or local cluster")
    .option(
      '--timeline <N>',
      "read this timeline of the archive, such as the one before a restore (default: the cluster's own)",
    )
    .allowExcessArguments(false);

/** `keelson history`: the versions of one object. */
export function historyCommand(): Command {
  const command = clusterCommand('history')
    .summary('show the versions of an object, even a deleted one')
    .description(
      "Shows the versions of an object, newest first, with the fields that changed and the manager that changed them. It reads the store's history, and the archive of continuous backup if the API server has one. With --backup-url, it reads only that archive, and needs no server.",
    )
    .argument('<object...>', 'KIND/NAME, with any name of the kind that kubectl accepts')
    .option('-n, --namespace <NAME>', OF_OBJECT)
    .option('--since <TIME>', `go back to this time: ${TIME}`)
    .option('--limit <N>', 'maximum number of versions to show', '20')
    .option('--status', 'also show changes of the status')
    .option(...SECRETS)
    .addHelpText(
      'after',
      '\nExamples:\n  keelson history deploy/web -n shop\n  keelson history ns/shop --since 2d -o json\n  keelson history cm/settings --backup-url s3://backups/prod --backup-key-file backup.key',
    );
  const print = addOutput(command);
  const archive = addSettings(command, PAST_ARCHIVE_FLAGS);
  return command.action(async (words: string[], options: ReadOptions & { readonly limit: string }) => {
    const { data, text } = await (await import('../past/commands.ts')).history(words, { ...options, archive });
    print(data, text);
  });
}

/** `keelson diff`: what has changed since a time. */
export function diffCommand(): Command {
  const command = clusterCommand('diff')
    .summary('show the objects that were created, changed or deleted since a time')
    .description(
      'Compares the objects at a time with those of now. It covers the resources that you may list. With --backup-url, it compares with the end of that archive, and needs no server.',
    )
    .requiredOption('--since <TIME>', `the time to compare with: ${TIME}`)
    .option('-n, --namespace <NAME>', 'compare only this namespace (default: the whole cluster)')
    .option(...SECRETS)
    .addHelpText('after', '\nExample:\n  keelson diff --since "3m ago" -n shop');
  const print = addOutput(command);
  const archive = addSettings(command, PAST_ARCHIVE_FLAGS);
  return command.action(async (options: ReadOptions) => {
    const { data, text } = await (await import('../past/commands.ts')).diff({ ...options, archive });
    print(data, text);
  });
}

/** `keelson undelete`: brings back an object with everything that was deleted with it. */
export function undeleteCommand(exit: (code: number) => void): Command {
  const command = clusterCommand('undelete')
    .summary('bring back deleted objects by name, label or time, with their dependents')
    .description(
      'Restores a deleted object and everything that was deleted with it, with the same UIDs, owners and status. Without a name, it restores what --selector and --since select, except what controllers delete routinely. It never changes an existing object, and can be repeated after an interruption.\nIt needs the verbs "undelete" and "create" for every object. With --backup-url, it works on any Kubernetes cluster: it plans from that archive, asks, and writes by ordinary requests, so the objects get new UIDs.\nThe exit code is 1 if a name is taken, an object is rejected or would do harm, or nothing is selected.',
    )
    .argument('[object...]', 'KIND/NAME, with any name of the kind that kubectl accepts')
    .option('-n, --namespace <NAME>', `${OF_OBJECT}, or of a selection (default: the whole cluster)`)
    .option('-l, --selector <LABELS>', 'select the deleted objects with these labels, as in kubectl')
    .option('--since <TIME>', "select the objects deleted after this time (default: the store's own history)")
    .option('--until <TIME>', 'leave out later deletions')
    .option('--at <TIME>', `restore the state at this time, instead of that before the last deletion: ${TIME}`)
    .option('--dry-run', 'report what would be restored, and write nothing')
    .option('--skip-existing', 'restore the other objects although some names are taken')
    .option('--skip-admission', 'do not run admission; needs all permissions in the cluster')
    .option(...DATA_LOSS)
    .option(...CASCADE)
    .option(...RERUN)
    .option(...TOKENS)
    .option(...EMPTY_CLAIMS)
    .option('--all', "from an archive: restore everything that is missing, except Nodes and the provider's own objects")
    .option('--other-cluster', 'from an archive: write to a cluster that is not the recorded one')
    .option(YES[0], `from an archive: ${YES[1]}`)
    .option('--list', 'list the deleted objects of --namespace, or of the whole cluster')
    .addHelpText(
      'after',
      `
Examples:
  keelson undelete --list
  keelson undelete namespace/shop --dry-run
  keelson undelete deploy/web -n shop --at "10m ago"
  keelson undelete --since 10m --dry-run
  keelson undelete -n shop -l owner=helm,name=web    # reverses helm uninstall web -n shop
  keelson undelete --all --other-cluster --backup-url s3://backups/prod --backup-key-file backup.key`,
    );
  const print = addOutput(command);
  const archive = addSettings(command, PAST_ARCHIVE_FLAGS);
  return command.action(async (words: string[], options: UndeleteOptions & { readonly output: string }) => {
    const { undelete } = await import('../past/commands.ts');
    const { data, text, isComplete } = await undelete(words, { ...options, archive }, await dialogFor(options));
    print(data, text);
    if (!isComplete) exit(EXIT.failure);
  });
}

/** `keelson revert`: reverses the changes since a time. */
export function revertCommand(exit: (code: number) => void): Command {
  const command = clusterCommand('revert')
    .summary('undo the changes of an object, a namespace, a Helm release or a field manager')
    .description(
      'Returns objects to their state at a time. It shows the diff and what controllers will delete, skips what cannot be taken back, asks for confirmation, and writes with your own permissions. Status, generated objects and the fields of controllers stay. Deleted objects come back as with undelete. With --backup-url, it plans from that archive, and works on any Kubernetes cluster.\nAfterwards it lists what still differs. The exit code is 1 unless all of that is marked "keep".',
    )
    .argument('[object...]', 'KIND/NAME; namespace/NAME includes the objects in it')
    .requiredOption('--to <TIME>', `the time to return to: ${TIME}`)
    .option('--until <TIME>', 'keep the changes after this time')
    .option('-n, --namespace <NAME>', `${OF_OBJECT}, or the namespace to revert`)
    .option('-A, --all-namespaces', 'revert the whole cluster')
    .option('-l, --selector <LABELS>', 'revert the objects that have or had these labels')
    .option('--manager <NAME>', 'revert only the changes of this field manager, as history names it')
    .option('--release <NAME>', 'revert this Helm release, with its objects outside its namespace')
    .option('--delete-created', 'also delete the objects that were created since')
    .option(...DATA_LOSS)
    .option(...CASCADE)
    .option(...RERUN)
    .option(...TOKENS)
    .option(...EMPTY_CLAIMS)
    .option('--dry-run', 'show the diff and what would be rejected, and write nothing')
    .option(...YES)
    .option(...SECRETS)
    .addHelpText(
      'after',
      `
Examples:
  keelson revert deploy/web -n shop --to "10m ago"
  keelson revert namespace/shop --to "10m ago" --dry-run
  keelson revert --manager kubectl-edit --to "1h ago"
  keelson revert --release web -n shop --to "10m ago" --delete-created    # reverses helm upgrade`,
    );
  const print = addOutput(command);
  const archive = addSettings(command, PAST_ARCHIVE_FLAGS);
  return command.action(async (words: string[], options: RevertOptions & { readonly output: string }) => {
    const { revert } = await import('../past/revert.ts');
    const { data, text, isComplete } = await revert(words, { ...options, archive }, await dialogFor(options));
    print(data, text);
    if (!isComplete) exit(EXIT.failure);
  });
}
