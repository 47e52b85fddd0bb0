import { basename, dirname, join } from 'node:path';
import { ADDRESS_TYPES } from '../../../apiserver/api/core/node-address.ts';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import { apiServerSettings } from '../../../config/apiserver/options.ts';
import { readClientTls } from '../../../config/files.ts';
import { Settings } from '../../../config/settings.ts';
import { STORE_CONNECTION } from '../../../config/table/apiserver.ts';
import { UsageError } from '../../../config/usage-error.ts';
import { parseFlags } from '../../../config/values.ts';
import type { KvClientOptions } from '../../../etcd-client/grpc-client.ts';
import { cipherOf } from '../../../io/node/tls/cipher-suites.ts';
import { translateControllers } from '../../kubeadm/controller-names.ts';
import { checkApiVersions, translateGates } from '../../kubeadm/features.ts';
import type { Findings } from '../../kubeadm/findings.ts';
import { ACTIVE, type Component, findCopies, type Manifest, readManifest } from '../../kubeadm/manifests.ts';
import { type Context, type Translation, translate } from '../../kubeadm/translate.ts';
import { captureOverrides, initialSettings } from '../settings/convert.ts';
import { minorIn } from '../settings/upgrade/skew.ts';
import { defaultShared, givenAddress } from '../state/derived-settings.ts';
import { RELEASE_FLAG } from '../state/settings/release.ts';
import { applyChanges, pick, type Values } from '../state/settings/values.ts';
import { type KubeadmPki, readKubeadmPki } from './kubeadm-pki.ts';
import { NamedFiles } from './named-files.ts';
import { defaultReleaseOf } from './release.ts';

type Texts = Readonly<Record<string, string>>;

/** A kubeadm master in Keelson's terms. */
export interface Kubeadm {
  readonly apiServer: Manifest;
  /** Undefined only with a blocker. */
  readonly pki: KubeadmPki | undefined;
  /** The settings with which a master behaves like it. */
  readonly settings: Texts;
  /** The release that the masters will serve. `settings` have it too. */
  readonly release: Release;
  /** The components that keep running, because Keelson lacks some of their settings. */
  readonly kept: readonly Component[];
  /** Its member of a stacked etcd, as in --initial-cluster. */
  readonly etcdPeer: string | undefined;
  /** Deletes the temporary files that `settings` may name. */
  readonly removeCopies: () => void;
}

/** Returns those defaults of a kube-apiserver that differ from a master's. */
export const upstreamDefaults = ({ image, flags }: Pick<Manifest, 'image' | 'flags'>): Texts => ({
  'allow-privileged': 'false',
  'enable-bootstrap-token-auth': 'false',
  'kubelet-preferred-address-types': ADDRESS_TYPES.join(),
  'service-cluster-ip-range': '10.0.0.0/24',
  // Before 1.36, it deletes no rotated audit log.
  ...(minorIn(image) < 36 && flags.has('audit-log-path') && { 'audit-log-maxage': '0', 'audit-log-maxbackup': '0' }),
});

/**
 * Reads kubeadm's directory. `named` is the release that the user asks for.
 * Errors: UsageError if it is not that of a master, or a manifest is unreadable.
 */
export function readKubeadm(directory: string, findings: Findings, named?: Release): Kubeadm {
  const apiServer = requireApiServer(directory);
  const release = named ?? defaultReleaseOf(apiServer);
  for (const path of findCopies(directory))
    findings.block(path, 'the kubelet would keep running this copy; move it away');
  const pki = findings.attempt('kube-apiserver', () => readKubeadmPki(apiServer.flags));
  const context = { apiServer, release, findings };
  const etcd = readManifest(directory, 'etcd');
  const manager = readManifest(directory, 'kube-controller-manager');
  const controllers = translate('kube-controller-manager', manager, context);
  const scheduler = translate('kube-scheduler', readManifest(directory, 'kube-scheduler'), context);
  const files = new NamedFiles(apiServer);
  const wanted: Texts = {
    ...translateApiServer(context, pki),
    ...findings.attempt('kube-apiserver', () => files.locate()),
    ...translateEtcd(etcd, context),
    ...(manager && managerSettings(manager, controllers, apiServer)),
    ...(scheduler.profile && { 'scheduler-config-file': files.write(scheduler.profile) }),
    [RELEASE_FLAG]: release,
  };
  const parse = (texts: Texts): Settings | undefined =>
    findings.attempt('settings', () => Settings.of('master', texts));
  const settings = pick(wanted, (name) => parse({ [name]: wanted[name] ?? '' }) !== undefined);
  findings.attempt('settings', () => {
    const parsed = Settings.of('master', settings);
    apiServerSettings(parsed);
    if (givenAddress(parsed) === undefined) throw new UsageError('kube-apiserver needs --advertise-address');
  });
  const kept = [
    ...(controllers.isKept ? ['kube-controller-manager' as const] : []),
    ...(scheduler.isKept ? ['kube-scheduler' as const] : []),
  ];
  const etcdPeer = etcd && `${etcd.flags.get('name')}=${etcd.flags.get('initial-advertise-peer-urls')}`;
  return { apiServer, pki, settings, release, kept, etcdPeer, removeCopies: files.remove };
}

/** Returns those of the settings that belong to the cluster, with their files. Errors: UsageError. */
export const clusterValuesOf = ({ settings }: Kubeadm): Values =>
  applyChanges(initialSettings(defaultShared()).values, captureOverrides(Settings.of('master', settings)).values);

function requireApiServer(directory: string): Manifest {
  const manifest = readManifest(directory, 'kube-apiserver');
  if (manifest !== undefined) return manifest;
  if (basename(directory) === ACTIVE) throw new UsageError(`name ${dirname(directory)}, not its folder ${ACTIVE}`);
  throw new UsageError(
    `${join(directory, ACTIVE, 'kube-apiserver.yaml')} is missing, or this user may not read it; run this as root on a kubeadm master`,
  );
}

/** Returns how a kube-apiserver reaches etcd, with further endpoints. Errors: UsageError. */
export function etcdAccess({
  directory,
  etcdUrls = [],
}: {
  readonly directory: string;
  readonly etcdUrls?: readonly string[];
}): KvClientOptions {
  const { flags } = requireApiServer(directory);
  const given = pick(Object.fromEntries(flags), (name) => Object.hasOwn(STORE_CONNECTION, name));
  const values = parseFlags(STORE_CONNECTION, { 'etcd-servers': '', ...given });
  const tls = readClientTls(values, { ca: 'etcd-cafile', cert: 'etcd-certfile', key: 'etcd-keyfile' });
  return { endpoints: [...new Set([...values.get('etcd-servers'), ...etcdUrls])], tls };
}

function translateApiServer(context: Context, pki: KubeadmPki | undefined): Texts {
  const { apiServer, findings } = context;
  const subject = 'kube-apiserver' as const;
  const { flags } = apiServer;
  const texts: Record<string, string> = {
    ...upstreamDefaults(apiServer),
    'tls-san': pki?.hosts.join() ?? '',
    ...pick(translate(subject, apiServer, context).carried, (name) => !pki?.replaced.includes(name)),
  };
  if ('feature-gates' in texts) texts['feature-gates'] = translateGates(context);
  checkApiVersions(context);
  if (!flags.has('authorization-mode') && !flags.has('authorization-config'))
    findings.block(subject, 'it allows every request; set --authorization-mode');
  if (!flags.get('enable-admission-plugins')?.includes('NodeRestriction'))
    texts['disable-admission-plugins'] = `${texts['disable-admission-plugins'] ?? ''},NodeRestriction`;
  for (const name of ['proxy-client-cert-file', 'kubelet-client-certificate'].filter((each) => pki && each in texts))
    findings.note(subject, `--${name} stays in use, and Keelson does not renew it`);
  for (const name of reloadedFiles(flags))
    findings.note(subject, `the file of --${name} is copied, and no longer watched; change it with keelson config set`);
  return texts;
}

/** Returns the flags whose files a kube-apiserver reads again when they change. */
function reloadedFiles(flags: Manifest['flags']): readonly string[] {
  const keys =
    flags.get('encryption-provider-config-automatic-reload') === 'true' ? ['encryption-provider-config'] : [];
  return ['authentication-config', 'authorization-config', ...keys].filter((name) => flags.has(name));
}

function translateEtcd(etcd: Manifest | undefined, context: Context): Texts {
  const { 'cipher-suites': suites = '', ...others } = translate('etcd', etcd, context).carried;
  // The store shares --tls-min-version with the API server, and TLS 1.3 has no choice of suites.
  const hasChoice = context.apiServer.flags.get('tls-min-version') !== 'VersionTLS13';
  const known = suites.split(',').filter((name) => hasChoice && 'cipher' in cipherOf(name));
  return known.length > 0 ? { ...others, 'cipher-suites': known.join() } : others;
}

function managerSettings({ flags }: Manifest, { carried }: Translation, apiServer: Manifest): Texts {
  const controllers = translateControllers(flags.get('controllers') ?? '*');
  const texts: Texts = { 'allocate-node-cidrs': 'false', ...carried, ...(controllers && { controllers }) };
  return pick(texts, (name) => {
    if (name === 'root-ca-file') return texts[name] !== apiServer.flags.get('client-ca-file');
    return 'cluster-cidr' in texts || !name.includes('node-cidr');
  });
}
