import { nodeClock } from '../../../io/node/clock.ts';
import { assertFinished } from '../adopt/local.ts';
import { runAudited } from '../audit/queue.ts';
import { pathsOf, requireRecord } from '../directory.ts';
import { deleteNodeTokens } from '../join/node-token.ts';
import { onStore } from '../store-client.ts';
import { readAuthorities } from './authorities.ts';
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
