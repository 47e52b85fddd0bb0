import { nodeClock } from '../../../io/node/clock.ts';
import { assertFinished } from '../adopt/local.ts';
import { deleteNodeTokens } from '../membership/node-token.ts';
import { runAudited } from '../state/audit/queue.ts';
import { pathsOf, requireRecord } from '../state/directory.ts';
import { readAuthorities } from '../state/keys/authorities.ts';
import { onStore } from '../state/store-client.ts';
import { publishCas } from './published-cas.ts';
import { type RotateOptions, type RotationHost, rotate } from './rotate.ts';

/** Runs `keelson certs rotate --ca` through the master in `root`. Errors: UsageError, ExitError. */
export async function rotateAuthorities(root: string, options: RotateOptions): Promise<void> {
  const paths = pathsOf(root);
  assertFinished(requireRecord(paths), 'a rotation of the CAs');
  const host: RotationHost = {
    root,
    clock: nodeClock,
    readAuthorities: async () => readAuthorities(paths),
    onStore: (what, work) => onStore(root, what, work),
    runAudited: (action, work) => runAudited(root, action, work),
    publishCas: () => publishCas(paths),
    deleteNodeTokens: () => deleteNodeTokens(paths),
  };
  const path = options.isFinal ? 'authorities/finish' : 'authorities/rotate';
  return runAudited(root, { verb: 'post', path }, () => rotate(host, options));
}
