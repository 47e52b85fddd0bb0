import type { Command } from 'commander';
import { CHECK_FLAGS, MAX_CHECKED_NODES } from '../../config/check-flags.ts';
import type { Given } from '../../config/flag.ts';
import { createFailure, EXIT, invalidValue, UsageError } from '../../config/usage-error.ts';
import { parseFlags } from '../../config/values.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { defaultImage } from '../../server/check/manifests.ts';
import type { CheckOptions } from '../../server/check/model.ts';
import { addSettings } from '../flags/add-flags.ts';
import type { ClusterChoice } from '../flags/kubeconfig.ts';
import { leafCommand } from './leaf.ts';
import { addOutput } from './output.ts';

/** `keelson check`: tries what an application needs, on real Pods. */
export function checkCommand(exit: (code: number) => void): Command {
  const command = leafCommand('check')
    .summary('try what an application needs, on real Pods')
    .description(
      'Starts Pods on the nodes, in a namespace that it removes again. They try a pull, logs, small and large packets between nodes, a Service, DNS and the API. If a step fails, it names the nodes and the likely cause, and exits with 1. A step that cannot apply is skipped.',
    );
  const given = addSettings(command, CHECK_FLAGS);
  command.addHelpText(
    'after',
    `
Examples:
  sudo keelson check
  sudo keelson check --nodes n1,n2 --image mirror.example/busybox:1.37
  keelson check --kubeconfig admin.kubeconfig -o json`,
  );
  const print = addOutput(command);
  return command.allowExcessArguments(false).action(async () => {
    const options = readOptions(given);
    const [{ readKubeconfig }, { CheckApi }, { runCheck }, { formatReport }] = await Promise.all([
      import('../flags/kubeconfig.ts'),
      import('../../server/check/api.ts'),
      import('../../server/check/run.ts'),
      import('../../server/check/text.ts'),
    ]);
    const api = new CheckApi(readKubeconfig(options));
    try {
      const report = await runCheck(api, { ...options, print: (line) => process.stderr.write(`${line}\n`) });
      print(report, formatReport(report));
      if (report.result === 'failed') exit(EXIT.failure);
    } catch (cause) {
      throw cause instanceof StatusError
        ? createFailure(`cannot read the cluster: ${cause.message}`, { cause })
        : cause;
    } finally {
      api.close();
    }
  });
}

function readOptions(given: Given): CheckOptions & ClusterChoice {
  const flags = parseFlags(CHECK_FLAGS, given);
  const timeoutMs = flags.get('timeout');
  if (timeoutMs < 1000 || timeoutMs > 3_600_000)
    throw invalidValue('timeout', given.get('timeout') ?? '', 'must be from 1s to 1h');
  const nodes = flags.given('nodes') ?? [];
  if (given.has('nodes') && (nodes.length === 0 || nodes.length > MAX_CHECKED_NODES))
    throw new UsageError(`--nodes needs from 1 to ${MAX_CHECKED_NODES} names`);
  if (given.has('nodes') && given.has('sample')) throw new UsageError('--nodes cannot be combined with --sample');
  const image = given.get('image') ?? defaultImage();
  if (!/^[\w[][\w.:/@\]-]*$/.test(image)) throw invalidValue('image', image, 'must be the name of an image');
  return {
    kubeconfig: flags.get('kubeconfig'),
    context: flags.get('context'),
    dataDir: flags.given('data-dir'),
    nodes,
    sample: flags.get('sample'),
    image,
    pullPolicy: flags.get('image-pull-policy'),
    timeoutMs,
  };
}
