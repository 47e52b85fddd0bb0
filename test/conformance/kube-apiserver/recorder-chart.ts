import assert from 'node:assert/strict';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { Connections } from '../../../kube-client/connections.ts';
import { clientAt, KEELSON } from '../../kit/cluster.ts';
import { output, type Running, run, start } from '../../kit/process.ts';
import { eventually } from '../../kit/wait.ts';
import type { KubeApi } from './kit.ts';

const NAMESPACE = 'private';
const VALUES = '--set=backup.existingClaim=archive,backup.keySecret=key';
/** Gives the rest of the command line the folder `$0` as its ServiceAccount. */
const IN_POD =
  'mount -t tmpfs tmpfs /var/run && mkdir -p /var/run/secrets/kubernetes.io && ln -s "$0" /var/run/secrets/kubernetes.io/serviceaccount && exec "$@"';

/**
 * Applies the recorder's chart as Helm renders it, checks that its account cannot write, and runs its container's
 * command. The volumes are `copy`, `archive` and `key` in `folder`. The caller must stop the process.
 */
export async function startRecorderChart(
  api: KubeApi,
  { folder, metricsUrl }: { readonly folder: string; readonly metricsUrl: string },
): Promise<Running> {
  const helm = ['template', 'a', 'packaging/recorder-chart', `--namespace=${NAMESPACE}`, '--kube-version=1.34', VALUES];
  const objects = parseAllDocuments(await output(run(clientAt('helm/bin/helm'), helm))).map((one) => one.toJS());
  for (const object of objects) {
    const root = object.apiVersion === 'v1' ? '/api/v1' : `/apis/${object.apiVersion}`;
    const scope = object.metadata.namespace === undefined ? '' : `/namespaces/${NAMESPACE}`;
    const path = `${root}${scope}/${object.kind.toLowerCase()}s?fieldValidation=Strict`;
    const { status, body } = await api.call('POST', path, object);
    assert.equal(status, 201, body.message);
  }
  const pod = objects.find(({ kind }) => kind === 'Deployment').spec.template.spec;
  const account = `/api/v1/namespaces/${NAMESPACE}/serviceaccounts/${pod.serviceAccountName}`;
  const { token } = ((await api.call('POST', `${account}/token`, {})).body as { status: { token: string } }).status;
  await assertOnlyReads(api.port, token);
  const mounted = join(folder, 'serviceaccount');
  await mkdir(mounted);
  await cp(join(folder, 'certs/apiserver.crt'), join(mounted, 'ca.crt'));
  await writeFile(join(mounted, 'token'), token);
  await writeFile(join(mounted, 'namespace'), NAMESPACE);
  const [{ command, args, volumeMounts }] = pod.containers;
  let line: string = [...command.slice(1), ...args].join('\n').replace('http://0.0.0.0:2381', metricsUrl);
  for (const { name, mountPath } of volumeMounts)
    line = line.replace(mountPath, name === 'key' ? folder : join(folder, name));
  const env = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(api.port) };
  const container = [process.execPath, KEELSON, ...line.split('\n')];
  return start('unshare', ['--mount', 'sh', '-c', IN_POD, mounted, ...container], { env });
}

async function assertOnlyReads(port: number, token: string): Promise<void> {
  const connections = new Connections({ token, isInsecure: true });
  const send = (method: string, path: string, body?: object) =>
    connections.send({ url: `https://127.0.0.1:${port}${path}`, method, body, timeoutMs: 20_000 });
  try {
    const maps = `/api/v1/namespaces/${NAMESPACE}/configmaps`;
    await eventually('the role applies', async () => (await send('GET', maps)).status === 200);
    for (const method of ['POST', 'PUT', 'PATCH', 'DELETE'])
      assert.equal((await send(method, method === 'POST' ? maps : `${maps}/diary`, {})).status, 403, method);
  } finally {
    connections.close();
  }
}
