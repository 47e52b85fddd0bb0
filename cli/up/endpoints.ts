import { writePrivate } from '../../pki/store.ts';

/** DIR/endpoints.json: the addresses and files of a local cluster. Its shape is part of the command line's contract. */
export interface Endpoints {
  readonly members: readonly {
    readonly name: string;
    /** The ID in hexadecimal, as etcdctl prints it. */
    readonly id: string;
    readonly pid: number;
    readonly dataDir: string;
    readonly client: string;
    readonly peer: string;
  }[];
  readonly apiservers: readonly { readonly pid: number; readonly url: string }[];
  /** The address in the kubeconfig: the balancer's, or that of the only API server. */
  readonly server: string;
  /** The CA of the API servers' certificates. */
  readonly ca: string | null;
  readonly kubeconfig: string;
}

/** Writes the file atomically. */
export function writeEndpoints(path: string, endpoints: Endpoints): Promise<void> {
  return writePrivate(path, `${JSON.stringify(endpoints, undefined, 2)}\n`);
}
