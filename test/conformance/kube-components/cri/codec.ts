import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { GrpcCode } from '../../../../etcd-client/status.ts';
import { RpcError } from '../../../../rpc/errors.ts';
import type { MethodHandler } from '../../../../rpc/service.ts';

const TABLE = join(
  import.meta.dirname,
  ...Array(5).fill('..'),
  'test',
  'conformance',
  'kube-components',
  'cri',
  'cri.proto',
);

let root: protobuf.Root | undefined;
const typeOf = (name: string): protobuf.Type => {
  root ??= protobuf.parse(readFileSync(TABLE, 'utf8'), { keepCase: true }).root;
  return root.lookupType(`runtime.v1.${name}`);
};

/** One method of the Container Runtime Interface; messages are those of `cri.proto`, 64 bits as numbers. */
export function method<Request, Response>(
  path: string,
  [request, response]: readonly [string, string],
  serve: (request: Request) => Response | Promise<Response>,
): MethodHandler {
  return {
    type: 'unary',
    path: `/runtime.v1.${path}`,
    maxMessageBytes: 16 * 1024 * 1024,
    call: async (bytes) => {
      const type = typeOf(request);
      const plain = type.toObject(type.decode(bytes), { longs: Number, defaults: true });
      const answer = await serve(plain as Request);
      return typeOf(response)
        .encode(typeOf(response).fromObject(answer as object))
        .finish();
    },
  };
}

export const notFound = (what: string): RpcError => new RpcError(GrpcCode.NOT_FOUND, `${what} not found`);
