import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { type KubeClient, successOf } from '../../kube-client/client.ts';
import type { ArchiveReader } from '../archive/reader.ts';

/**
 * Reports whether a cluster is the one of an archive, by the UID of kube-system. A user who may not read that can
 * confirm it by another namespace. Returns undefined if that fails too. Errors: StatusError, ApiError.
 */
export async function isArchivedCluster(
  reader: ArchiveReader,
  api: KubeClient,
  namespace: string,
): Promise<boolean | undefined> {
  const isSame = async (name: string): Promise<boolean | undefined> => {
    const answer = await api.send({ path: `/api/v1/namespaces/${encodeURIComponent(name)}` });
    const archived = await reader.namespaceUid(name);
    if (answer.status === 403 || answer.status === 404 || archived === undefined) return undefined;
    return (successOf(answer) as KubeObject).metadata?.uid === archived;
  };
  return (await isSame('kube-system')) ?? ((await isSame(namespace)) || undefined);
}
