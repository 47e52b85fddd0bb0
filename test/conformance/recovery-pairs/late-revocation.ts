import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { WAIT } from '../../kit/masters.ts';
import { output } from '../../kit/process.ts';
import type { Cluster, Observer } from './observer.ts';

/** Checks that the new generation enforces a revocation that the first master has missed, and that of the step before. */
export function observeLateRevocation({ at, machines: [first, second] }: Cluster, step: number): Observer {
  const [leaked, earlier] = [at(`leaked-${step}`), step === 0 ? [] : [at(`leaked-${step - 1}`)]];
  return {
    name: 'a revocation that the first master has missed',
    async afterPoint() {
      const kubeconfig = await output(first.keelson('kubeconfig', `--user=user-${step}`, '--group=system:masters'));
      await writeFile(leaked, kubeconfig);
    },
    async withoutFirst() {
      const revoking = second.host.start(process.execPath, [second.program, 'certs', 'revoke', leaked], {
        cwd: second.home,
      });
      await revoking.waitFor(/revoked /, WAIT.timeoutMs).finally(() => revoking.stop());
    },
    async afterRecovery() {
      for (const kubeconfig of [leaked, ...earlier])
        assert.match((await first.kubectl('get --raw /api', { kubeconfig })).stderr, /must be logged in/);
    },
  };
}
