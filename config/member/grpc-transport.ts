import { TRANSPORT_NAMES, type TransportName } from '../../rpc/connection-options.ts';
import type { Flag, FlagReader } from '../flag.ts';
import { UsageError } from '../usage-error.ts';

export const GRPC_TRANSPORT_FLAG: Flag = {
  name: 'grpc-transport',
  value: 'NAME',
  help: 'gRPC server implementation (not in etcd): own, or grpc-js for the @grpc/grpc-js library, which needs more CPU',
  default: 'own',
};

/** Returns the value of `--grpc-transport`. Errors: UsageError. */
export function grpcTransportOf(flags: FlagReader): TransportName {
  const text = flags.text(GRPC_TRANSPORT_FLAG.name);
  const name = TRANSPORT_NAMES.find((known) => known === text);
  if (name === undefined)
    throw new UsageError(`invalid value "${text}" for --grpc-transport: must be ${TRANSPORT_NAMES.join(' or ')}`);
  return name;
}
