import { client } from '../kit/cluster.ts';
import { run } from '../kit/process.ts';
import { testKubeconfigs } from '../kube-client/kubeconfig-cases.ts';

/** The real kubectl sends the same credentials, and rejects the same files, as the cases expect of Keelson. */
testKubeconfigs(
  async (KUBECONFIG, context) => {
    const args = ['version', '--output=json', `--context=${context}`];
    const { stdout } = await run(client('KUBECTL_NEW'), args, { env: { KUBECONFIG }, timeoutMs: 60_000 });
    return JSON.parse(stdout).serverVersion.gitVersion;
  },
  { checksMessages: false },
);
