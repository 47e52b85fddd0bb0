import assert from 'node:assert/strict';
import { sign } from 'node:crypto';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { minorOf } from '../../../apiserver/scheme/releases.ts';
import { Prng } from '../../../base/prng.ts';
import {
  CA,
  condition,
  HOUR_MS,
  issued,
  KEYS,
  NOT_X509,
  NOW_MS,
  newKeys,
  OTHER_CA,
  SIGNER,
  timeOf,
} from '../../apiserver/api/gated-kinds/fixtures.ts';
import {
  ADMIN,
  BUNDLES,
  type Call,
  callerOf,
  PODS,
  podWith,
  REQUESTS,
  RULES,
  request,
  STEPS,
  startServer,
  takeStep,
} from '../../apiserver/api/gated-kinds/steps.ts';
import { type Answer, type Send, sendTo, type WholeServer } from '../../apiserver/kit/server.ts';
import { temporaryFolder } from '../../kit/cluster.ts';
import { type Store, startKeelson } from '../../kit/etcd.ts';
import { ADMIN_TOKEN } from '../../kit/kubernetes.ts';
import { KUBE_APISERVER, type KubeApiserver, startKubeApiserver } from './kit.ts';
import { releaseOfProgram } from './release.ts';

/** The versions in which kube-apiserver 1.34 has the kinds. Its StorageVersionMigration has other fields and rules. */
const VERSIONS = { clustertrustbundles: 'v1beta1', podcertificaterequests: 'v1alpha1', devicetaintrules: 'v1alpha3' };
const GATES = [
  '--feature-gates=ClusterTrustBundle=true,ClusterTrustBundleProjection=true,PodCertificateRequest=true,DRADeviceTaints=true',
  '--runtime-config=certificates.k8s.io/v1beta1=true,certificates.k8s.io/v1alpha1=true,resource.k8s.io/v1alpha3=true',
];
const FLAGS = ['--authorization-mode=Node', '--enable-admission-plugins=NodeRestriction'];
const GENERATED = 200;
const IS_OLDER = KUBE_APISERVER !== undefined && minorOf(releaseOfProgram(KUBE_APISERVER)) < 37;

/** Returns a request for 1.34, where a PodCertificateRequest has a key and a signature in place of a PKCS#10 request. */
function forOlderVersion(path: string, body: unknown): { readonly path: string; readonly body: unknown } {
  const version = Object.entries(VERSIONS).find(([plural]) => path.includes(`/${plural}`))?.[1] ?? 'v1';
  const object = typeof body === 'string' ? JSON.parse(body) : undefined;
  if (object?.spec?.stubPKCS10Request !== undefined) {
    delete object.spec.stubPKCS10Request;
    object.spec.pkixPublicKey = KEYS.publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
    object.spec.proofOfPossession = sign('sha256', Buffer.from(object.spec.podUID ?? ''), KEYS.privateKey).toString(
      'base64',
    );
  }
  return { path: path.replace('/v1/', `/${version}/`), body: object };
}

/**
 * Since 1.34, a projection has gained the field `User`, the lengths of labels are stated in bytes, and a duplicate
 * condition is reported as a whole.
 */
const withoutLaterWording = (text: string): string =>
  text
    .replace(',"User":null', '')
    .replace('than 63 bytes', 'than 63 characters')
    .replace('].type: Duplicate', ']: Duplicate')
    // From 1.37, the reason of a denial begins with the authorizer's name. Keelson omits it.
    .replace(': node: ', ': ');

/** Returns the parts of a response that both servers must agree on. */
function verdictOf({ code, body, warnings = [] }: Answer): unknown {
  const causes = body.details?.causes?.map(({ field, message }: Answer['body']) => `${field}: ${message}`);
  const { stubPKCS10Request: _s, pkixPublicKey: _k, proofOfPossession: _p, ...spec } = body.spec ?? {};
  return {
    code,
    errors: (causes ?? [body.message ?? '']).map((text: string) => withoutLaterWording(text)).sort(),
    spec: body.kind === 'Pod' ? spec.volumes : spec,
    status: body.kind === 'PodCertificateRequest' ? body.status : undefined,
    items: body.items?.map(({ metadata }: Answer['body']) => metadata.name),
    columns: body.columnDefinitions
      // Version 1.34 lacks this column.
      ?.filter(({ name, priority }: Answer['body']) => priority === 0 && name !== 'UnverifiedUserAnnotations')
      .map(({ name }: Answer['body']) => name),
    warnings: warnings.filter((text) => !text.includes('is deprecated in')),
  };
}

function* generatedCalls(prng: Prng): Generator<Call> {
  /** The first value is the usual one. */
  const vary = <T>(...values: readonly [T, ...T[]]): T => (prng.chance(0.7) ? values[0] : prng.pick(values));
  const signer = () => vary(SIGNER, 'kubernetes.io/s', 'a.kubernetes.io/s', '', 'a/b', 'example.com/S', 'example.com');
  const path = (usual?: string) => vary(usual, undefined, '', 'a', 'a/b', '/a', '../a', '..a');
  const name = (usual: string) => vary(usual, '', 'A', 'a.b', 'a_b', 'a/b', 'a'.repeat(254));
  const uid = () => vary('u', '', 'u'.repeat(129));
  const seconds = () => vary(undefined, 0, 3599, 3600, 86_400, 86_401, 7_862_400, 7_862_401);
  const bundleName = () => vary('example.com:s:a', 'a', '', ':a', 'example.com:s:', 'example.com:s:A', 'a:b:c:d');
  const leaf = issued().certificateChain;
  const block = () =>
    vary(CA, OTHER_CA, leaf, NOT_X509, 'text\n', CA.replaceAll('CERTIFICATE', 'KEY'), CA.replace('\n', '\na: b\n\n'));
  const selector = () =>
    vary<object | undefined>(
      undefined,
      {},
      { matchLabels: { a: 'b' } },
      { matchLabels: { a: '-' } },
      { matchExpressions: [{ key: 'a', operator: 'In' }] },
    );
  const source = (): object =>
    prng.pick([
      {
        clusterTrustBundle: {
          name: bundleName(),
          signerName: vary(undefined, SIGNER),
          labelSelector: selector(),
          path: path('a'),
        },
      },
      {
        clusterTrustBundle: {
          signerName: vary<string | undefined>(signer(), undefined),
          labelSelector: selector(),
          path: path('b'),
        },
      },
      {
        podCertificate: {
          signerName: signer(),
          keyType: vary('ED25519', 'RSA4096', 'RSA2048', ''),
          maxExpirationSeconds: seconds(),
          keyPath: path('c'),
          certificateChainPath: path(),
          credentialBundlePath: path(),
        },
      },
    ]);
  const otherKey = newKeys().publicKey;
  const dry = (resource: string, body: object): Call => [ADMIN, 'POST', `${resource}?dryRun=All`, body];
  yield [ADMIN, 'POST', REQUESTS, request('open')];
  for (let i = 0; i < GENERATED; i++) {
    yield dry(PODS, podWith('x', vary([source()], [source(), source()], [{ ...source(), ...source() }])));
    yield dry(BUNDLES, {
      metadata: { name: bundleName() },
      spec: { signerName: signer(), trustBundle: block() + vary('', block()) },
    });
    const deviceSelector = {
      driver: vary(undefined, 'a.b', 'A', 'a_b', 'a'.repeat(64)),
      pool: vary(undefined, name('a')),
      device: name('a'),
    };
    const taint = {
      key: name('a'),
      value: name('b'),
      effect: vary('NoExecute', 'NoSchedule', ''),
      timeAdded: timeOf(NOW_MS),
    };
    yield dry(RULES, { metadata: { name: 'x' }, spec: { deviceSelector: vary(deviceSelector, undefined), taint } });
    const owners = { podName: name('a'), podUID: uid(), nodeName: name('a'), nodeUID: uid(), serviceAccountUID: uid() };
    yield dry(REQUESTS, request('x', { ...owners, signerName: signer(), maxExpirationSeconds: seconds() }));
    const good = issued({ publicKey: vary(KEYS.publicKey, otherKey), lifeMs: vary(2, 0.5, 1, 24, 25) * HOUR_MS });
    const time = (usual: string) =>
      vary<string | undefined>(usual, usual, undefined, timeOf(NOW_MS + 599_000), good.notAfter);
    const decision = () => condition(vary('Issued', 'Denied', 'Failed', 'Other'), vary('True', 'True', 'False'));
    const status = {
      conditions: vary([decision()], [], [decision(), decision()]),
      certificateChain: vary(good.certificateChain, good.certificateChain + block(), block(), ''),
      notBefore: time(good.notBefore),
      beginRefreshAt: time(good.beginRefreshAt),
      notAfter: time(good.notAfter),
    };
    yield [vary('signer', 'writer'), 'PATCH', `${REQUESTS}/open/status?dryRun=All`, { status }];
  }
}

describe('the kinds of 1.37, beside them or their earlier versions in a real kube-apiserver', {
  skip: KUBE_APISERVER === undefined,
  timeout: 240_000,
}, () => {
  let folder: { readonly path: string; remove(): Promise<void> };
  let store: Store;
  let kube: KubeApiserver;
  let keelson: WholeServer;
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  const sendToReal: Send = (method, path, body, headers) =>
    sendTo(`https://127.0.0.1:${kube.api.port}`, agent, {
      method,
      ...(IS_OLDER ? forOlderVersion(path, body) : { path, body }),
      headers: { authorization: `Bearer ${ADMIN_TOKEN}`, ...headers },
    });
  const callers = [callerOf((...sent) => keelson.send(...sent)), callerOf(sendToReal)];

  before(async () => {
    folder = await temporaryFolder();
    store = await startKeelson(join(folder.path, 'store'), 1);
    kube = await startKubeApiserver(join(folder.path, 'kube'), store.clientUrls, [
      ...FLAGS,
      ...(IS_OLDER ? GATES : []),
    ]);
    keelson = await startServer();
  });
  after(async () => {
    agent.destroy();
    await keelson?.close();
    await kube?.stop();
    await store?.stop();
    await folder?.remove();
  });

  async function compare<T>(inputs: Iterable<T>, send: (call: (typeof callers)[number], input: T) => Promise<Answer>) {
    const differences: string[] = [];
    for (const input of inputs) {
      const [ours, theirs] = await Promise.all(callers.map(async (call) => verdictOf(await send(call, input))));
      const lines = [input, ours, theirs].map((one) => JSON.stringify(one).replace(/-----BEGIN.*?-----END/g, '…'));
      if (!isDeepStrictEqual(ours, theirs)) differences.push(lines.map((line) => line.slice(0, 900)).join('\n  '));
    }
    assert.ok(differences.length === 0, `${differences.length} differences:\n${differences.slice(0, 10).join('\n')}`);
  }

  it('get the same responses to the written requests', () => compare(STEPS, takeStep));
  it('get the same responses to generated requests', () =>
    compare(generatedCalls(new Prng(1)), (call, sent) => call(sent)));
});
