import { Command } from 'commander';
import { runCommandLine } from './command-line.ts';
import { adoptCommand } from './commands/adopt.ts';
import { apiServerCommand } from './commands/apiserver.ts';
import { backupCommand } from './commands/backup.ts';
import { balanceCommand } from './commands/balance.ts';
import { certsCommand } from './commands/certs.ts';
import { chaosCommand } from './commands/chaos.ts';
import { injectCommand } from './commands/chaos-inject.ts';
import { checkCommand } from './commands/check.ts';
import { checkStoreCommand } from './commands/check-store.ts';
import { clusterCommand } from './commands/cluster.ts';
import { completionCommand } from './commands/completion.ts';
import { configCommand } from './commands/config.ts';
import { consoleCommand } from './commands/console.ts';
import { controllersCommand } from './commands/controllers.ts';
import { downCommand } from './commands/down.ts';
import { envtestCommand } from './commands/envtest.ts';
import { forkCommand } from './commands/fork.ts';
import { kubeconfigCommand } from './commands/kubeconfig.ts';
import { leafCommand } from './commands/leaf.ts';
import { memberHelp } from './commands/member-help.ts';
import { diffCommand, historyCommand, revertCommand, undeleteCommand } from './commands/past.ts';
import { secretsCommand } from './commands/secrets.ts';
import { serverCommand } from './commands/server.ts';
import { setupCommand } from './commands/setup.ts';
import { snapshotCommand } from './commands/snapshot.ts';
import { statusCommand } from './commands/status.ts';
import { takeoverCommand } from './commands/takeover.ts';
import { testClusterCommand } from './commands/test-cluster.ts';
import { tokenCommand } from './commands/token.ts';
import { topCommand } from './commands/top.ts';
import { upCommand } from './commands/up.ts';
import { upgradeCommand } from './commands/upgrade.ts';
import { versionCommand } from './commands/version.ts';
import { protectOutput } from './private-output.ts';

/**
 * Runs a command and returns the exit code. `member` and `apiserver` have programs of their own and are only listed
 * here.
 */
export function main(args: readonly string[]): Promise<number> {
  // A process that began as root may have become another user, and has no use for the advice.
  const isRoot = process.getuid?.() === 0;
  return runCommandLine(
    args,
    (program, exit) => addCommands(program, exit, args[0]),
    async (command, error) => (isRoot ? error : (await import('./sudo/forgotten.ts')).adviseSudo(command, error)),
  );
}

/**
 * Registers the commands, which report their exit codes through `exit`. If `named` is one that does not need the others,
 * it registers only that, because building them all takes longer than most commands run.
 */
export function addCommands(program: Command, exit: (code: number) => void, named = ''): void {
  program.description('A highly available Kubernetes control plane and a replacement for etcd.').addHelpText(
    'after',
    `
Examples:
  keelson up                        a local cluster of three, ready for kubectl
  keelson up --members 1 --port 0   a small one on free ports
  sudo keelson setup master         the first master of a cluster on several machines
  sudo keelson status               the state of masters, nodes and backup, and each problem with its remedy
  keelson member --help             one store member, with etcd's flags
  keelson apiserver --help          one API server, with kube-apiserver's flags`,
  );
  program.hook('preAction', (_, command) => protectOutput(command));
  if (process.platform === 'linux' && process.getuid?.() === 0)
    program.hook('preAction', async (_, command) => (await import('./sudo/enter.ts')).enterCommand(command));
  const all = Object.entries(commandGroups(program, exit)).flatMap(([heading, commands]) =>
    Object.entries(commands).map(([name, create]) => ({ heading, name, create })),
  );
  const only = all.find(({ name }) => name === named && name !== 'completion');
  for (const { heading, create } of only === undefined ? all : [only]) program.addCommand(create().helpGroup(heading));
  program.addHelpCommand(
    new Command('help').argument('[command]').description('show help for a command').helpGroup('Other:'),
  );
}

/** Returns the commands' constructors by their headings in --help, which are those of the manual's index. */
function commandGroups(
  program: Command,
  exit: (code: number) => void,
): Readonly<Record<string, Readonly<Record<string, () => Command>>>> {
  return {
    'Run a control plane:': {
      setup: () => setupCommand(exit),
      server: () => serverCommand(exit),
      balance: () => balanceCommand(exit),
      status: () => statusCommand(exit),
      check: () => checkCommand(exit),
      top: () => topCommand(),
      console: () => consoleCommand(exit),
      config: () => configCommand(exit),
      upgrade: () => upgradeCommand(exit),
    },
    'Back up and recover:': {
      backup: () => backupCommand(exit),
      snapshot: () => snapshotCommand(),
      history: () => historyCommand(),
      diff: () => diffCommand(),
      undelete: () => undeleteCommand(exit),
      revert: () => revertCommand(exit),
      cluster: () => clusterCommand(),
      controllers: () => controllersCommand(),
    },
    'Test your programs:': {
      up: () => upCommand(exit),
      down: () => downCommand(),
      fork: () => forkCommand(exit),
      chaos: () => chaosCommand(exit).addCommand(injectCommand()),
      envtest: () => envtestCommand(),
      'test-cluster': () => testClusterCommand(),
    },
    'Replace etcd or kube-apiserver:': {
      member: () => memberCommand(),
      apiserver: () =>
        apiServerCommand(exit, async (given) =>
          (await import('./run/apiserver-process.ts')).runApiServerProcess(given),
        ),
      takeover: () => takeoverCommand(),
      adopt: () => adoptCommand(exit),
      'check-store': () => checkStoreCommand(exit),
    },
    'Secure a cluster:': {
      kubeconfig: () => kubeconfigCommand(),
      token: () => tokenCommand(),
      certs: () => certsCommand(),
      secrets: () => secretsCommand(),
    },
    'Other:': {
      completion: () => completionCommand(() => program),
      version: () => versionCommand(),
    },
  };
}

/**
 * Returns the entry for `keelson member` in the command list. member-program.ts implements the command, because it
 * parses its arguments as etcd does.
 */
function memberCommand(): Command {
  const command = leafCommand('member').summary(
    "run a store member (takes etcd's flags, ETCD_* variables and YAML file)",
  );
  command.helpInformation = () => memberHelp('keelson member');
  return command;
}
