import { isIPv6 } from 'node:net';
import { certificatesOf, PemError } from '../pki/pem.ts';
import { type KubeContext, KubeconfigError, readBytes } from './kubeconfig.ts';

const FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Returns the context of this Pod's ServiceAccount, as client-go's InClusterConfig does. Errors: KubeconfigError. */
export function loadPodContext(environment = process.env): KubeContext {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment;
  if (!host || !port)
    throw new KubeconfigError('this is not a Pod: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set');
  const read = (name: string): string => String(readBytes(`${FOLDER}/${name}`)).trim();
  try {
    return {
      apiServers: {
        urls: [`https://${isIPv6(host) ? `[${host}]` : host}:${port}`],
        ca: certificatesOf(read('ca.crt'), 'ca.crt', FOLDER),
      },
      identity: { token: read('token'), tokenFile: `${FOLDER}/token` },
      namespace: read('namespace'),
    };
  } catch (error) {
    throw error instanceof PemError ? new KubeconfigError(error.message) : error;
  }
}
