/** A malformed protobuf message: a 400, with the message of Kubernetes' decoder. */
export class ProtobufError extends Error {
  override readonly name = 'ProtobufError';
}
