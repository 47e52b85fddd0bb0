import { chmod } from 'node:fs/promises';
import { promisify } from 'node:util';
import { type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import { output } from '../../kit/process.ts';
import type { TrialNode } from '../trial-node.ts';

export const DRIVER = 'folders.example.com';

/** The fields that this driver uses of CSI 1 and of the kubelet's plugin registration. */
const { root } = protobuf.parse(`syntax = "proto3";
  message Empty {}
  message Plugin { string type = 1; string name = 2; repeated string versions = 4; }
  message Node { string id = 1; }
  message Publish { map<string, string> context = 2; string target = 4; }
  message Unpublish { string target = 2; }`);

interface Request {
  readonly target: string;
  readonly context: { readonly device: string };
}

/**
 * Serves the node service of a CSI driver on a Unix socket, and registers it with the node's kubelet. It mounts the
 * device that the VolumeAttachment names. Returns a function that stops it.
 */
export async function serveNodePlugin(node: TrialNode, socket: string): Promise<() => void> {
  const server = new Server();
  const serve = (
    path: string,
    [from, to]: readonly [string, string],
    call: (request: Request) => Promise<object>,
  ): void => {
    const handle: handleUnaryCall<Request, object> = ({ request }, done) =>
      void call(request).then((response) => done(null, response), done);
    const encode = (response: object): Buffer => Buffer.from(root.lookupType(to).encode(response).finish());
    server.register(
      path,
      handle,
      encode,
      (bytes) => root.lookupType(from).decode(bytes) as unknown as Request,
      'unary',
    );
  };
  const shell = (command: string): Promise<object> => output(node.shell(command)).then(() => ({}));
  const plugin = { type: 'CSIPlugin', name: DRIVER, versions: ['1.0.0'] };
  serve('/pluginregistration.Registration/GetInfo', ['Empty', 'Plugin'], async () => plugin);
  serve('/pluginregistration.Registration/NotifyRegistrationStatus', ['Empty', 'Empty'], async () => ({}));
  serve('/csi.v1.Node/NodeGetInfo', ['Empty', 'Node'], async () => ({ id: node.address }));
  serve('/csi.v1.Node/NodeGetCapabilities', ['Empty', 'Empty'], async () => ({}));
  serve('/csi.v1.Node/NodePublishVolume', ['Publish', 'Empty'], ({ context, target }) =>
    shell(`mkdir -p '${target}'; mountpoint -q '${target}' || mount --bind '${context.device}' '${target}'`),
  );
  serve('/csi.v1.Node/NodeUnpublishVolume', ['Unpublish', 'Empty'], ({ target }) =>
    shell(`[ -d '${target}' ] || exit 0; umount '${target}'; rmdir '${target}'`),
  );
  await promisify(server.bindAsync.bind(server))(`unix:${socket}`, ServerCredentials.createInsecure());
  // The node's root is an unprivileged user here.
  await chmod(socket, 0o666);
  await shell(`ln -s '${socket}' /var/lib/kubelet/plugins_registry/`);
  return () => server.forceShutdown();
}
