import { signingKey } from '../../apiserver/authn/token-keys.ts';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import { startApiServer } from '../../apiserver/server.ts';
import { assert } from '../../base/assert.ts';
import { restoreIo } from '../../history/archive/member-io.ts';
import { historyOf } from '../../history/in-store/serve.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { nodeRandom } from '../../io/node/random.ts';
import { writeKubeconfig } from '../../kube-client/kubeconfig-writer.ts';
import { localClient } from '../../member/clients/local-client.ts';
import { startMember } from '../../member/member.ts';
import { createPki, servingCertificate } from '../../pki/store.ts';
import type { Components } from '../components.ts';
import type { Logger } from '../process/log.ts';
import type { DrillCopy } from './drill.ts';

/** kube-apiserver's default for requests in flight. */
const MAX_READS = 400;

/**
 * Serves a drill's copy read-only on loopback until `components` stop, writes a kubeconfig, and returns the URL. The
 * server has a new CA and none of the source's settings, so neither cluster accepts the credentials of the other.
 */
export async function serveCopy(
  { member: config, stored, release }: DrillCopy,
  {
    kubeconfig,
    components,
    logger,
  }: { readonly kubeconfig: string; readonly components: Components; readonly logger: Logger },
): Promise<string> {
  const io = { ...restoreIo(), soon: (run: () => void) => void setImmediate(run) };
  const member = await components.start(
    () => startMember({ ...config, keepsExpiredLeases: true }, io),
    (started) => started.stop(),
  );
  const kv = localClient(member);
  components.defer(() => kv.close());
  const pki = createPki();
  const caPem = pki.ca.certificatePem;
  const { certificatePem: cert, keyPem: key } = servingCertificate(pki, []);
  const signing = signingKey(pki.serviceAccountKeyPem);
  assert(signing !== undefined, 'a generated key signs tokens');
  const server = await startApiServer({
    isReadOnlyCopy: true,
    history: historyOf(),
    tuning: { features: featuresOf(release) },
    kv,
    storePrefix: stored.prefix,
    transformerOf: stored.transformerOf,
    bindAddress: '127.0.0.1',
    port: 0,
    tls: { cert, key, clientCa: caPem },
    rootCaPem: caPem,
    anonymous: false,
    serviceAccounts: { signing, verifying: [], issuers: [], apiAudiences: [], maxTokenSeconds: 0 },
    authorizationModes: ['RBAC'],
    admission: { enable: [], disable: [] },
    controllers: [],
    maxReads: MAX_READS,
    maxWrites: MAX_READS,
    priorityAndFairness: false,
    identity: 'drill',
    clock: nodeClock,
    random: nodeRandom,
    logger,
  });
  components.defer(server.close);
  await server.ready;
  await writeKubeconfig(kubeconfig, server.url, caPem, pki.admin);
  return server.url;
}
