import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { kubeconfig } from '../../../kube-client/kubeconfig-writer.ts';

/** Stands for a developer's own cluster: `~/.kube/config` and a Pod's variables lead to a port that counts connections. */
export async function startDecoy(home: string) {
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await mkdir(join(home, '.kube'), { recursive: true });
  await writeFile(join(home, '.kube/config'), kubeconfig(`http://127.0.0.1:${port}`, undefined, undefined));
  const inPod = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(port) };
  return {
    env: { HOME: home, KUBECONFIG: undefined, ...inPod },
    connections: () => connections,
    close: () => server.close(),
  };
}
