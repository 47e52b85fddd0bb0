import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { checkServerIdentity } from 'node:tls';
import { minorOf } from '../../../apiserver/scheme/releases.ts';
import { unencrypted } from '../../../apiserver/store/encryption/encryption.ts';
import { storedResources } from '../../../apiserver/store-check/stored-resources.ts';
import { messageOf } from '../../../base/error-message.ts';
import { connectKvClient, type KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { Components } from '../../components.ts';
import { compareApiAccess } from '../../kubeadm/compare/api-access.ts';
import { compareDiscovery, discover } from '../../kubeadm/compare/discovery.ts';
import { compareHandshakes } from '../../kubeadm/compare/handshakes.ts';
import { type Identities, issueChecker, listCertificates, listTokens } from '../../kubeadm/compare/identities.ts';
import { compareObjects, type Known } from '../../kubeadm/compare/objects.ts';
import { Report } from '../../kubeadm/compare/report.ts';
import { describeAnswer, isSuccess, onBoth, Server } from '../../kubeadm/compare/servers.ts';
import { compareStoreAccess } from '../../kubeadm/compare/store-access.ts';
import type { Findings } from '../../kubeadm/findings.ts';
import { ACTIVE } from '../../kubeadm/manifests.ts';
import { valuesIn } from '../../kubeadm/stored-values.ts';
import { releaseIn } from '../state/settings/release.ts';
import { etcdAccess, type Kubeadm } from './kubeadm.ts';
import type { KubeadmPki } from './kubeadm-pki.ts';
import { servedMinorOf } from './release.ts';
import { type PlannedMaster, startTrial, type Trial } from './trial.ts';

/** The kubeadm master that is compared. */
export interface Compared {
  readonly directory: string;
  readonly kubeadm: Kubeadm;
  readonly pki: KubeadmPki;
  readonly findings: Findings;
  /** Prints progress. */
  readonly print: (line: string) => void;
}

type Aspect = 'discovery' | 'tls' | 'api' | 'store';
type Step = readonly [Aspect, compare: (report: Report) => Promise<void>];

/** What was compared, whether or not it differed. */
export interface Coverage {
  readonly aspects: readonly Aspect[];
  /** The number of objects that both servers have read and updated. */
  readonly objects: number;
}

export const NO_COVERAGE: Coverage = { aspects: [], objects: 0 };

interface Comparison extends Compared {
  readonly trial: Trial;
  readonly store: { readonly access: KvClientOptions; readonly kv: KvClient };
  readonly real: Known | undefined;
  readonly own: Known;
  readonly report: Report;
}

/** Runs a planned master beside the kubeadm master, and records how they differ and what could not be compared. */
export async function compareServers(master: PlannedMaster, compared: Compared): Promise<Coverage> {
  const { directory, kubeadm, pki, findings } = compared;
  const isSameRelease = servedMinorOf(kubeadm.apiServer) === minorOf(releaseIn(master.cluster.values));
  const report = new Report(findings, { isSameRelease });
  const components = new Components();
  try {
    const access = etcdAccess({ directory });
    const kv = connectKvClient(access);
    components.defer(() => kv.close());
    const trial = await startTrial(master, { etcd: kv, components });
    const checker = issueChecker(pki);
    const ours = new Server({ host: '127.0.0.1', port: trial.port, ca: trial.caPem }, checker);
    const theirs = new Server(findRealAddress(compared), checker);
    for (const server of [ours, theirs]) components.defer(() => server.close());
    const own = { server: ours, discovered: await discover(ours) };
    const real = await meet(theirs, { directory, report });
    return await compareAll({ ...compared, trial, store: { access, kv }, real, own, report });
  } catch (error) {
    report.fail('servers', messageOf(error));
    return NO_COVERAGE;
  } finally {
    await components.stop();
  }
}

/**
 * Returns the local address of the real kube-apiserver. Its advertised address may be that of a NAT, and need not be in
 * the certificate.
 */
function findRealAddress({ kubeadm: { apiServer }, pki }: Compared): Server['address'] {
  const bound = apiServer.flags.get('bind-address') ?? '::';
  return {
    host: bound === '::' || bound === '0.0.0.0' ? '127.0.0.1' : bound,
    port: Number(apiServer.flags.get('secure-port') ?? 6443),
    ca: pki.authorities['ca.crt'],
    checkServerIdentity: (_, certificate) => checkServerIdentity(pki.hosts[0] ?? '', certificate),
  };
}

/** Returns the kube-apiserver if it responds. One that does not run serves no client that could notice a difference. */
async function meet(
  server: Server,
  { directory, report }: Pick<Comparison, 'directory' | 'report'>,
): Promise<Known | undefined> {
  // Without the manifest, the server on that port is Keelson's.
  const answer = existsSync(join(directory, ACTIVE, 'kube-apiserver.yaml')) && (await server.ask({ path: '/api' }));
  if (answer && isSuccess(answer)) return { server, discovered: await discover(server) };
  const { host, port } = server.address;
  if (!answer || answer.body.reason === 'ECONNREFUSED')
    report.skip('kube-apiserver', `it does not run on port ${port} of ${host}`);
  else report.fail('kube-apiserver', `port ${port} of ${host} gives ${describeAnswer(answer)}`);
  return undefined;
}

async function compareAll(comparison: Comparison): Promise<Coverage> {
  const { kubeadm, pki, trial, store, real } = comparison;
  const nodes = await real?.server.ask<{ items: { metadata: { name: string } }[] }>({ path: '/api/v1/nodes?limit=1' });
  const node = nodes?.body.items?.[0]?.metadata.name ?? 'node';
  const identities = listCertificates(kubeadm.apiServer.flags, { pki, node });
  const steps: readonly Step[] = [
    ...(real === undefined ? [] : listApiSteps({ ...comparison, real }, { identities, node })),
    ['store', (report) => compareStoreAccess({ real: store.access, own: trial.member }, { identities, report })],
  ];
  const aspects: Aspect[] = [];
  for (const [aspect, compare] of steps) {
    const isCompared = await comparison.report.confirm((report) =>
      compare(report).then(
        () => true,
        (error: unknown) => report.fail(aspect, messageOf(error)),
      ),
    );
    if (isCompared) aspects.push(aspect);
  }
  return { aspects, objects: await compareStored(comparison) };
}

/** The flags with which another server decides about tokens. */
const EXTERNAL_TOKENS = ['oidc-issuer-url', 'authentication-config', 'authentication-token-webhook-config-file'];

function listApiSteps(
  { kubeadm, pki, trial, real, own }: Comparison & { readonly real: Known },
  { identities: certificates, node }: { readonly identities: Identities; readonly node: string },
): readonly Step[] {
  const { flags } = kubeadm.apiServer;
  const servers = { real: real.server, own: own.server };
  const serverNames = trial.settings.named.flatMap(({ names }) => names);
  const tls = { serverNames, restrictsSuites: flags.has('tls-cipher-suites') };
  const compareAccess = async (report: Report): Promise<void> => {
    const identities = new Map([...certificates, ...(await listTokens(servers, flags, report))]);
    const dropsFrontProxy = pki.replaced.includes('requestheader-client-ca-file');
    await compareApiAccess(servers, { identities, node, dropsFrontProxy, report });
    if (EXTERNAL_TOKENS.some((name) => flags.has(name)))
      report.skip('api/external-tokens', 'no token of an OIDC issuer or of a webhook is at hand');
  };
  return [
    ['discovery', async (report) => compareDiscovery(await onBoth(servers, discover), report)],
    ['tls', (report) => compareHandshakes({ real: real.server.address, own: own.server.address }, { ...tls, report })],
    ['api', compareAccess],
  ];
}

async function compareStored({ trial, store: { kv }, real, own, report, print }: Comparison): Promise<number> {
  const { storePrefix: prefix, encryption } = trial.settings;
  const resources = await storedResources(valuesIn(kv), {
    prefix,
    transformerOf: encryption?.read().transformerOf ?? unencrypted,
  });
  const objects = await compareObjects({ etcd: kv, prefix, resources, real, own }, { report, print });
  const sizeBytes = trial.store.writtenBytes();
  const { quotaBytes } = trial;
  if (quotaBytes > 0 && sizeBytes > quotaBytes)
    report.differ(
      'store/quota',
      `the updated objects take ${sizeBytes} bytes, and --quota-backend-bytes is ${quotaBytes}`,
    );
  return objects;
}
