// An operator for chaos-deploy.test.ts. It prints what it finds in its container, and serves a webhook that rejects
// every object with the name of its Pod and the contents of a mounted file.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { json } from 'node:stream/consumers';

const { HOSTNAME = '', KUBERNETES_SERVICE_HOST, KUBECONFIG, PASSWORD, MEMORY, PORT, CONFIG = '' } = process.env;
const env = { ...process.env, KUBECONFIG: KUBERNETES_SERVICE_HOST ? '/dev/null' : KUBECONFIG };
const byName = KUBERNETES_SERVICE_HOST ? [`--kubeconfig=${KUBECONFIG}`, '--server=https://kubernetes.default.svc'] : [];
const get = (...args: string[]): string => {
  const { stdout, stderr } = spawnSync('kubectl', ['get', ...args], { env, encoding: 'utf8' });
  return stdout + stderr;
};
const found = {
  args: process.argv.slice(2),
  variables: [PASSWORD, MEMORY],
  image: get('pod', HOSTNAME, '-o', 'jsonpath={.spec.containers[1].image}'),
  isForbidden: get('secrets', ...byName).includes('"system:serviceaccount:shop:manager" cannot list'),
};
const [cert, key] = ['crt', 'key'].map((type) =>
  readFileSync(`${tmpdir()}/k8s-webhook-server/serving-certs/tls.${type}`),
);
createServer({ cert, key }, async (message, response) => {
  const { request, ...review } = (await json(message)) as { request: { uid: string } };
  const status = { message: `${HOSTNAME} says ${readFileSync(CONFIG)}` };
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify({ ...review, response: { uid: request.uid, allowed: false, status } }));
}).listen(Number(PORT), '127.0.0.1', () => process.stdout.write(`${JSON.stringify(found)}\n`));
