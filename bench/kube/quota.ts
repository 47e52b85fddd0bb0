import { ApiConnection, type ApiTarget } from './api-connection.ts';
import { createAll } from './objects.ts';
import { makePodNamespace } from './pods.ts';

const HARD = { pods: '1G', 'requests.cpu': '1G', 'requests.memory': '1E' };

/** Creates a namespace for Pods with a quota that they never reach. No controller runs here, so this sets its status. */
export async function makeQuotaNamespace(target: ApiTarget, namespace: string): Promise<void> {
  await makePodNamespace(target, namespace);
  const path = `/api/v1/namespaces/${namespace}/resourcequotas`;
  const used = Object.fromEntries(Object.keys(HARD).map((name) => [name, '0']));
  const quota = { kind: 'ResourceQuota', apiVersion: 'v1', metadata: { name: 'all' }, spec: { hard: HARD } };
  const body = Buffer.from(JSON.stringify({ ...quota, status: { hard: HARD, used } }));
  await createAll(target, path, 1, () => body);
  for (const connection of await ApiConnection.openAll(target, 1)) {
    const status = await new Promise<number>((onEnd) =>
      connection.request('PUT', `${path}/all/status`, body, { onEnd }),
    );
    connection.close();
    if (status !== 200) throw new Error(`the status of a quota was not set: ${status}`);
  }
}
