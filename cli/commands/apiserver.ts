import type { Command } from 'commander';
import { Settings, tableOf } from '../../config/settings.ts';
import { runRetriable } from '../../server/process/transient.ts';
import { addSettings } from '../flags/add-flags.ts';
import { leafCommand } from './leaf.ts';

/** `keelson apiserver`: one stateless API server. The caller provides `run`, and so decides when the server is loaded. */
export function apiServerCommand(exit: (code: number) => void, run: (settings: Settings) => Promise<number>): Command {
  const command = leafCommand('apiserver')
    .summary("run an API server (takes kube-apiserver's flags)")
    .description(
      "Runs one API server. It is stateless: any number can share one store, either a Keelson or an etcd cluster.\nIt takes kube-apiserver's flags.",
    );
  const given = addSettings(command, tableOf('apiserver'), 'apiserver');
  command.addHelpText(
    'after',
    `
Examples:
  keelson apiserver --etcd-servers http://127.0.0.1:2379
  keelson apiserver --etcd-servers https://10.0.0.1:2379 --etcd-cafile ca.crt --etcd-certfile client.crt --etcd-keyfile client.key \\
    --secure-port 6443 --client-ca-file ca.crt --tls-cert-file apiserver.crt --tls-private-key-file apiserver.key
  kubectl --kubeconfig keelson-pki/admin.kubeconfig get namespaces`,
  );
  return command
    .allowExcessArguments(false)
    .action(async () => exit(await runRetriable(() => run(Settings.of('apiserver', given)))));
}
