/** Finds the cluster that a machine creates, joins or belongs to. It changes nothing, here or there. */

import { isDeepStrictEqual } from 'node:util';
import { DEFAULT_RELEASE, RELEASES } from '../apiserver/scheme/releases.ts';
import { messageOf } from '../base/error-message.ts';
import { pemBlocks } from '../base/pem.ts';
import { apiServerSettings } from '../config/apiserver/options.ts';
import { backupSettings } from '../config/backup-options.ts';
import { classOf } from '../config/error-class.ts';
import { Settings } from '../config/settings.ts';
import { createFailure, UsageError } from '../config/usage-error.ts';
import { withArchive } from '../history/archive/open.ts';
import { API_SERVERS_SLICE, serversIn } from '../kube-client/endpoint-slice.ts';
import { nodeHost } from '../server/host/node.ts';
import {
  askAnyMaster,
  findCluster,
  type JoinTarget,
  mastersTrust,
  requestGrant,
} from '../server/master/membership/client.ts';
import { JOINING_PROGRAM } from '../server/master/membership/protocol.ts';
import { captureValue } from '../server/master/settings/convert.ts';
import { addressesOf } from '../server/master/state/derived-settings.ts';
import { hasStore, type MasterRecord, pathsOf, requireRecord } from '../server/master/state/directory.ts';
import { fittingRanges } from '../server/master/state/ip-families.ts';
import { readAuthorities } from '../server/master/state/keys/authorities.ts';
import { unseal } from '../server/master/state/keys/sealing.ts';
import { MASTER_REQUEST } from '../server/master/state/limits.ts';
import { readCopy } from '../server/master/state/settings/copy.ts';
import { RELEASE_FLAG, requireRelease } from '../server/master/state/settings/release.ts';
import { textIn, type Values } from '../server/master/state/settings/values.ts';
import { caHashOf } from '../server/master/state/token.ts';
import { isReady } from '../server/nodes/pod-state.ts';
import { bootstrapSettings } from './contents.ts';
import { credentialsIn } from './credentials.ts';
import { SETUP_LIMITS } from './limits.ts';
import type { ClusterView, Facts, Print, Request, SetupState } from './model.ts';
import { DATA_DIRECTORY, FILES, NODE, SERVICE_USER } from './places.ts';
import { query } from './program.ts';
import { readIfAny } from './read.ts';
import { rejectToken, type SetupToken } from './token.ts';

type Survey = Pick<SetupState, 'cluster' | 'credentials'>;
type Target = JoinTarget & { readonly token: SetupToken };

const SERVICES = 'service-cluster-ip-range';

/** Returns the cluster. A machine that has joined needs no valid token. Errors: UsageError, ExitError. */
export async function surveyCluster(request: Request, facts: Facts, print: Print): Promise<Survey> {
  const { role, join, credentials } = request;
  const earlier = facts.record.setup;
  if (earlier !== undefined && earlier.choices.role !== role)
    throw new UsageError(`this machine is set up as a ${earlier.choices.role}; run sudo keelson setup undo first`);
  if (request.restore !== undefined) return { cluster: await surveyRestore(request, facts), credentials };
  if (role === 'master' && facts.master !== 'none') return { cluster: await surveyOwn(request, facts), credentials };
  if (role === 'master' && hasStore(pathsOf(DATA_DIRECTORY)))
    throw new UsageError(`${DATA_DIRECTORY} has a store but no master; finish its restore, or move it away`);
  if (facts.isNode && earlier !== undefined) {
    if (isOfAnotherCluster(request, readIfAny(NODE.ca) ?? '', earlier.cluster.caHash))
      throw new UsageError('this machine is a node of another cluster; run sudo keelson setup undo first');
    if (role === 'worker') return { cluster: earlier.cluster, credentials };
  }
  if (join === undefined) {
    if (earlier?.cluster.caHash !== undefined || (earlier !== undefined && facts.isNode))
      throw new UsageError('this machine belongs to a cluster; add --join and a token, or run sudo keelson setup undo');
    return { cluster: await surveyNew(request, facts), credentials };
  }
  const onWaiting = (awaited: string): void => print(`  waiting for ${awaited}`);
  const target = { host: nodeHost, urls: join.urls, token: join.token, onWaiting, reachMs: SETUP_LIMITS.reachMs };
  return role === 'master' ? surveyAsMaster(request, target) : surveyAsWorker(request, target);
}

/** Returns the API's URLs on a master and its peers, which all use one port. */
export const apiUrlsOf = ({ apiUrl, others }: Pick<MasterRecord, 'apiUrl' | 'others'>): readonly string[] => [
  ...new Set([apiUrl, ...others].map((url) => `https://${new URL(url).hostname}:${new URL(apiUrl).port || 443}`)),
];

async function surveyOwn(request: Request, { record, master }: Facts): Promise<ClusterView> {
  const paths = pathsOf(DATA_DIRECTORY);
  const own = requireRecord(paths);
  if (isOfAnotherCluster(request, readAuthorities(paths)['ca.crt'], own.tokenCaHash))
    throw new UsageError(
      `${DATA_DIRECTORY} has a master of another cluster; run sudo keelson setup undo, and move it away`,
    );
  if (request.name !== own.name) throw new UsageError(`${DATA_DIRECTORY} has the master ${own.name}; omit --name`);
  if (record.setup !== undefined && master === 'starting') return record.setup.cluster;
  const values = readCopy(paths)?.settings?.values ?? own.shared;
  if (readIfAny(FILES.token) === undefined) assertAgrees(request, values);
  const url = textIn(values, 'backup-url');
  // Wrong credentials must not replace working ones.
  if (request.credentials && url !== '') await hasArchive(Settings.of('master', { 'backup-url': url }), request);
  const recorded = record.setup?.cluster;
  const apiUrls = recorded?.address === own.address ? recorded.apiUrls : apiUrlsOf(own);
  return { ...viewOf(values), address: own.address, apiUrls, caHash: own.tokenCaHash };
}

function isOfAnotherCluster({ join }: Request, caPem: string, joinedWith: string | undefined): boolean {
  const known = [joinedWith, ...pemBlocks(caPem).map(({ pem }) => caHashOf(pem))];
  return join !== undefined && !known.includes(join.token.caHash);
}

/**
 * Returns what is known of a cluster before its restore. Only the restored data has the release and the ranges, so the
 * setup after the restore checks those.
 */
async function surveyRestore(request: Request, facts: Facts): Promise<ClusterView> {
  const url = request.clusterSettings['backup-url'];
  if (url !== undefined && !(await hasArchive(Settings.of('master', { 'backup-url': url }), request)))
    throw new UsageError('--backup-url: there is no archive at this URL, so there is nothing to restore');
  const recorded = facts.record.setup?.cluster;
  const address = request.address ?? recorded?.address ?? defaultAddress(facts);
  if (recorded?.address === address) return recorded;
  const { apiUrl } = addressesOf(Settings.of('master', request.machineSettings), address);
  return { release: defaultRelease(facts), address, ranges: [], apiUrls: [apiUrl] };
}

function defaultAddress({ networks: [first] }: Facts): string {
  if (first === undefined) throw new UsageError('this machine has no address that other machines can reach');
  return first.replace(/\/.*/, '');
}

const defaultRelease = ({ versions }: Facts): ClusterView['release'] =>
  RELEASES.find((release) => release === versions.kubelet?.slice(0, 2).join('.')) ?? DEFAULT_RELEASE;

async function surveyNew(request: Request, facts: Facts): Promise<ClusterView> {
  const address = request.address ?? defaultAddress(facts);
  const settings = Settings.of('master', {
    [RELEASE_FLAG]: defaultRelease(facts),
    ...request.machineSettings,
    ...bootstrapSettings(request, address),
  }).without(['backup-key-file']);
  apiServerSettings(settings.without(['backup-url']));
  if (request.credentials !== undefined && !settings.has('backup-url'))
    throw new UsageError('--backup-credentials-file needs --backup-url');
  if (await hasArchive(settings, request))
    throw new UsageError(
      '--backup-url is not empty; a new cluster needs a prefix or directory of its own. To restore that backup, see docs/backup/recovery.md',
    );
  const fitting = fittingRanges(address, { isDualStack: settings.get('dual-stack') });
  const ranges = [...settings.get('cluster-cidr'), ...(request.clusterSettings[SERVICES] ?? fitting).split(',')];
  return { release: settings.get(RELEASE_FLAG), address, ranges, apiUrls: [addressesOf(settings, address).apiUrl] };
}

/** Returns the cluster whose CA the token names. Errors: ExitError with advice for a token of setup. */
export const findTokensCluster = (target: Target): ReturnType<typeof findCluster> =>
  findCluster(target).catch((cause: unknown) => {
    if (classOf(cause).action !== 'rejoin') throw cause;
    throw createFailure(rejectToken("does not match the cluster's CA, and was not sent").message, { cause });
  });

async function surveyAsMaster(request: Request, target: Target): Promise<Survey> {
  const { caPem, localAddress } = await findTokensCluster(target);
  const address = request.address ?? localAddress;
  const { apiUrl, peerUrl } = addressesOf(Settings.of('master', request.machineSettings), address);
  const joiner = { names: [request.name], peerUrl, shared: {}, encrypts: false, ...JOINING_PROGRAM };
  const grant = await requestGrant(target, { caPem, joiner });
  const values = grant.settings?.values ?? grant.shared;
  assertAgrees(request, values);
  const { sealed, caHash } = target.token;
  const opened = sealed === undefined ? '' : unseal(sealed, grant.authorities['seal.key']);
  if (opened === undefined) throw rejectToken('is incomplete');
  const credentials = request.credentials ?? (opened === '' ? undefined : credentialsIn(opened));
  const url = textIn(values, 'backup-url');
  if (url !== '' && !(await hasArchive(Settings.of('master', { 'backup-url': url }), { credentials })))
    throw new UsageError(`the backup ${url} is empty on this machine; all masters must reach the same one`);
  const apiUrls = apiUrlsOf({ apiUrl, others: grant.endpoints });
  return { cluster: { ...viewOf(values), address, apiUrls, caHash }, credentials };
}

/** Returns a function that reads an object with a worker's token; `{}` if that fails. Errors: UsageError, ExitError. */
export async function connectWithToken(target: Target) {
  const { caPem, localAddress } = await findTokensCluster(target);
  const { id, secret } = target.token;
  const access = { ...mastersTrust(caPem), token: `${id}.${secret}` };
  const get = async (path: string) => {
    const send = (url: string) => nodeHost.send(access, { ...MASTER_REQUEST, url: url + path });
    const { status, text } = await askAnyMaster(target, send);
    if (status === 401) throw rejectToken('is wrong, has expired or was deleted');
    return status === 200 ? JSON.parse(text) : {};
  };
  return { get, localAddress };
}

async function surveyAsWorker(request: Request, target: Target): Promise<Survey> {
  const { get, localAddress } = await connectWithToken(target);
  const { caHash } = target.token;
  const { major, minor } = await get('/version');
  const release = RELEASES.find((each) => each === `${major}.${minor}`);
  if (release === undefined) throw new UsageError("install the masters' version of Keelson on this machine");
  if (isReady({ status: {}, ...(await get(`/api/v1/nodes/${request.name}`)) }))
    throw new UsageError(`the cluster has a ready node ${request.name}; set another --name, or delete that node`);
  const config = String(
    (await get('/api/v1/namespaces/kube-system/configmaps/kubeadm-config')).data?.ClusterConfiguration,
  );
  const ranges = [...config.matchAll(/(?:pod|service)Subnet: "?([^\s"]+)/g)].flatMap(([, list = '']) =>
    list.split(','),
  );
  const apiUrls = [...new Set([...target.urls, ...serversIn(await get(API_SERVERS_SLICE))])];
  const address = request.address ?? localAddress;
  return { cluster: { release, address, apiUrls, ranges, caHash }, credentials: undefined };
}

const viewOf = (values: Values): Pick<ClusterView, 'release' | 'ranges'> => ({
  release: requireRelease(values),
  ranges: ['cluster-cidr', SERVICES].flatMap((name) => textIn(values, name).split(',')).filter(Boolean),
});

/**
 * Fails if a flag for the whole cluster differs from the cluster's value. It must neither be ignored, nor override that
 * value on one master.
 */
function assertAgrees({ clusterSettings }: Request, values: Values): void {
  const settings = Settings.of('master', clusterSettings);
  const agrees = (name: Parameters<typeof captureValue>[1]): boolean => {
    if (name === RELEASE_FLAG) return settings.get(name) === requireRelease(values);
    if (name === 'backup-url') return settings.get(name).replace(/\/$/, '') === textIn(values, name).replace(/\/$/, '');
    return isDeepStrictEqual(captureValue(settings, name), values[name] ?? null);
  };
  const differing = settings.names().find((name) => !agrees(name));
  if (differing === undefined) return;
  const command = differing === RELEASE_FLAG ? 'upgrade' : 'config set';
  throw new UsageError(
    `the cluster exists, and has another ${differing}; omit it here, and use sudo keelson ${command}`,
  );
}

/** Reports whether the backup has any object. Errors: UsageError or ExitError if the master could not use it. */
async function hasArchive(settings: Settings, { credentials }: Pick<Request, 'credentials'>): Promise<boolean> {
  // The service has neither the variables nor the home directory of this command.
  const { AWS_EC2_METADATA_DISABLED } = process.env;
  const variables = credentials ?? credentialsIn(readIfAny(FILES.credentials) ?? '');
  const archive = backupSettings(settings, { AWS_EC2_METADATA_DISABLED, HOME: DATA_DIRECTORY, ...variables });
  if (archive === undefined) return false;
  if (archive.target.type === 'file') {
    const { path } = archive.target;
    if ((await query('runuser', '-u', SERVICE_USER, '--', 'find', `${path}/`, '-prune', '-writable')) === '')
      throw new UsageError(
        `the backup needs the directory ${path}, shared by all masters and writable by the user ${SERVICE_USER}`,
      );
  }
  const objects = await withArchive(archive, ({ store }) => store.list('', undefined, 1)).catch((cause) => {
    throw createFailure(`cannot read the backup: ${messageOf(cause)}`, { cause });
  });
  return objects.length > 0;
}
