import type { Authorizer } from '../../apiserver/authz/authorizer.ts';
import { ApiError } from '../../apiserver/errors.ts';
import type { ArchiveReader } from '../../history/archive/reader.ts';
import { isArchivedCluster } from '../../history/by-request/identity.ts';
import { REQUEST_LIMITS } from '../../history/by-request/limits.ts';
import { RequestSession } from '../../history/by-request/session.ts';
import { iso } from '../../history/coverage.ts';
import { momentOf } from '../../history/parameters.ts';
import { readPast, withNotes } from '../../history/read.ts';
import { type KubeClient, successOf } from '../../kube-client/client.ts';
import type { StoredObject } from '../../kube-client/objects/stored-object.ts';
import { type PastOperation, type PastParameters, searchOf } from '../../kube-client/past.ts';
import { StatusError } from '../../kube-client/status-error.ts';
import { CONSOLE_LIMITS } from '../limits.ts';
import type { ArchiveEnd } from '../page/contract.ts';
import { rightsOf } from './access.ts';

/** Opens the archive as it is now, for the time of `work`. Errors: any, whose message has no credentials. */
type OpenArchive = <T>(work: (reader: ArchiveReader) => Promise<T>) => Promise<T>;

/** The archive of a cluster whose API server has no history. The cluster decides what each user may read in it. */
export class ClusterArchive {
  readonly #open: OpenArchive;
  #readers = 0;

  constructor(open: OpenArchive) {
    this.#open = open;
  }

  /** Returns the report that /keelson/v1 would give the user of `api`. Errors: StatusError, 429 while it is busy. */
  async ask(
    api: KubeClient,
    operation: PastOperation,
    parameters: PastParameters,
  ): Promise<{ readonly report: unknown; readonly end: ArchiveEnd }> {
    if (this.#readers >= CONSOLE_LIMITS.archiveReaders)
      throw new StatusError(429, 'other requests are reading the archive, please try again later');
    this.#readers++;
    const openedMs = Date.now();
    try {
      return await this.#open(async (reader) => {
        const report = await respond({ reader, api }, operation, parameters).catch((error: unknown) => {
          throw error instanceof ApiError ? new StatusError(error.code, error.message) : error;
        });
        const { recording, last } = reader;
        const isStopped = recording !== undefined && openedMs - last.toMs > REQUEST_LIMITS.stoppedMs;
        return { report, end: { time: iso(last.toMs), isStopped } };
      });
    } finally {
      this.#readers--;
    }
  }
}

interface Call {
  readonly reader: ArchiveReader;
  readonly api: KubeClient;
}

async function respond(call: Call, operation: PastOperation, given: PastParameters): Promise<unknown> {
  const { reader, api } = call;
  const { group = '', resource = '', namespace = '', name = '' } = given;
  // A permission in one cluster says nothing about the objects of another.
  const isSame = await isArchivedCluster(reader, api, namespace || 'default');
  if (isSame === false) throw new StatusError(409, 'the archive belongs to another cluster');
  if (isSame === undefined) throw unconfirmed(namespace || 'kube-system');
  const authorizer = authorizerOf(call);
  if (operation === 'undelete' || operation === 'revert')
    return new RequestSession(reader, api, { authorizer }).ask(operation, given);
  const query = reader.query({ authorizer });
  const parameters = searchOf(given);
  const report = readPast(query, { operation, named: { group, resource, namespace, name }, parameters });
  return withNotes(report, () => reader.lacks(query, reader.scopeOf(momentOf(parameters, 'since'))));
}

/**
 * Asks the cluster about each permission, as the user. Other clusters' roles lack Keelson's verbs `history` and
 * `undelete`, so `list` takes their place. Secrets also need `history`: an old value may still be valid elsewhere.
 */
function authorizerOf(call: Call): Pick<Authorizer, 'authorize'> {
  const isAllowed = rightsOf(call.api);
  const confirmed = new Map<string, Promise<void>>();
  return {
    async authorize({ verb: asked, group, resource, namespace, name }) {
      const isOwn = asked === 'history' || asked === 'undelete';
      const verbs = !isOwn ? [asked] : group === '' && resource === 'secrets' ? ['list', 'history'] : ['list'];
      const allows = async (place: { readonly namespace?: string; readonly name?: string }): Promise<boolean> =>
        !(await Promise.all(verbs.map((verb) => isAllowed({ verb, group, resource, ...place })))).includes(false);
      if (await allows({})) return { decision: 'allow', reason: '' };
      if (!((await allows({ namespace })) || (name !== '' && (await allows({ namespace, name })))))
        return { decision: 'deny', reason: isOwn ? `the archive requires the verbs ${verbs.join(' and ')}` : '' };
      if (namespace !== '' && !confirmed.has(namespace)) confirmed.set(namespace, confirmNamespace(call, namespace));
      await confirmed.get(namespace);
      return { decision: 'allow', reason: '' };
    },
  };
}

/**
 * Checks that a namespace is the one with which the archive ends, since it may have been created again for others. The
 * reader itself ends a permission at the earlier namespaces that the archive has. Errors: StatusError.
 */
async function confirmNamespace({ reader, api }: Call, namespace: string): Promise<void> {
  const answer = await api.send({ path: `/api/v1/namespaces/${encodeURIComponent(namespace)}` });
  if (answer.status === 403) throw unconfirmed(namespace);
  const { uid } = (successOf(answer) as StoredObject).metadata;
  if (uid === undefined || uid !== (await reader.namespaceUid(namespace))) throw unconfirmed(namespace);
}

const unconfirmed = (namespace: string): StatusError =>
  new StatusError(
    403,
    `cannot confirm that the archive has the namespace ${namespace}: it is new or not recorded, or you may not get it. Enter a namespace in which you have permissions`,
  );
