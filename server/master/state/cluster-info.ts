import {
  BOOTSTRAP_TOKEN_TYPE,
  type BootstrapToken,
  bootstrapTokenOf,
  signedClusterInfo,
} from '../../../apiserver/api/core/bootstrap-token.ts';
import type { Secret } from '../../../apiserver/api/core/secret.ts';
import { apiOf, editConfigMap } from './admin-api.ts';
import type { MasterMachine } from './directory.ts';

export const SYSTEM_SECRETS = '/api/v1/namespaces/kube-system/secrets';
const NODE_TOKENS = `${SYSTEM_SECRETS}?fieldSelector=type%3D${BOOTSTRAP_TOKEN_TYPE}`;

/** Returns all bootstrap tokens. They are unrelated to the tokens of masters. Errors: UsageError, ExitError. */
export async function listNodeTokens(machine: MasterMachine): Promise<readonly BootstrapToken[]> {
  const list = await apiOf(machine)<{ readonly items: readonly Secret[] }>('GET', NODE_TOKENS);
  return (list?.items ?? []).flatMap((secret) => bootstrapTokenOf(secret) ?? []);
}

/** Deletes all bootstrap tokens, including malformed ones. Errors: UsageError, ExitError. */
export async function deleteNodeTokens(machine: MasterMachine): Promise<void> {
  await apiOf(machine)('DELETE', NODE_TOKENS);
}

/**
 * Changes the kubeconfig in cluster-info and signs it. The bootstrap signer would do that too, but a moment later, and
 * not at all while it is switched off or paused. Errors: UsageError, ExitError.
 */
export function editClusterInfo(
  machine: MasterMachine,
  edit: (kubeconfig: string | undefined) => string | undefined,
): Promise<void> {
  return editConfigMap(apiOf(machine), 'kube-public/cluster-info', async (data) => {
    const kubeconfig = edit(data['kubeconfig']);
    if (kubeconfig === undefined) return data;
    return signedClusterInfo(
      { ...data, kubeconfig },
      { tokens: await listNodeTokens(machine), nowMs: machine.clock.wallMs() },
    );
  });
}
