/** The protocol of `exec` and `attach`. Source: apimachinery util/remotecommand, client-go tools/remotecommand. */
import { SpdyClient } from '../../../net/spdy/client.ts';
import { SpdyError } from '../../../net/spdy/frames.ts';
import { isTrue } from '../../api/core/pod-log-query.ts';
import { type ApiError, internalError } from '../../errors.ts';
import { HANDLER_LIMITS } from '../limits.ts';
import type { Relay, Upgraded } from './bridge.ts';

/** The versions are equal over SPDY. Over a WebSocket, only v5 can end standard input. */
export const V4 = 'v4.channel.k8s.io';
export const V5 = 'v5.channel.k8s.io';
/** The first byte of a WebSocket message. After `close`, the second byte names the channel. */
export const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;
type Stream = Exclude<keyof typeof CHANNEL, 'close'>;

const INPUTS: readonly Stream[] = ['stdin', 'resize'];
const OUTPUTS: readonly Stream[] = ['stdout', 'stderr', 'error'];

/** Returns the streams that a request has. A terminal has no separate one for errors. */
export const streamsOf = (query: URLSearchParams): readonly Stream[] => {
  const last = isTrue(query, 'tty') ? 'resize' : 'stderr';
  return ['error', ...(['stdin', 'stdout', last] as const).filter((name) => name === 'resize' || isTrue(query, name))];
};

/** Connects each channel of a WebSocket to a SPDY stream. Messages for other channels are ignored. */
export function relayCommand({ socket, head }: Upgraded, streams: readonly Stream[]): Relay {
  const spdy = new SpdyClient(socket, streams);
  let channel: number | undefined;
  const receive: Relay['receive'] = async (piece, { isFirst }) => {
    if (isFirst) channel = piece[0];
    const data = piece.subarray(isFirst ? 1 : 0);
    if (data.length === 0) return;
    const isClose = channel === CHANNEL.close;
    const name = INPUTS.find((one) => CHANNEL[one] === (isClose ? data[0] : channel));
    if (isClose) channel = undefined;
    if (name !== undefined) await (isClose ? spdy.end(name) : spdy.write(name, data));
  };
  return { receive, messages: outputOf(spdy.read(head), streams) };
}

/** Reports that a command could not be started. */
export const failedCommand = (error: ApiError): Relay => ({
  receive: async () => undefined,
  messages: [failureOf(error)],
});

/** The status comes last and in one message, because clients parse it at once and then stop reading. */
async function* outputOf(
  pieces: ReturnType<SpdyClient<Stream>['read']>,
  streams: readonly Stream[],
): AsyncGenerator<Buffer> {
  const open = new Set(OUTPUTS.filter((name) => streams.includes(name)));
  const [first = 'error'] = open;
  let status = Buffer.alloc(0);
  // An empty message reports that the connection is established.
  yield Buffer.of(CHANNEL[first]);
  try {
    for await (const { name, data, isLast } of pieces) {
      if (name === 'error') status = Buffer.concat([status, data]);
      else if (open.has(name) && data.length > 0) yield messageOn(name, data);
      if (status.length > HANDLER_LIMITS.maxCommandStatusBytes)
        throw new SpdyError("the command's status is too large");
      if (isLast && open.delete(name) && open.size === 0) break;
    }
    if (status.length === 0 && open.size > 0)
      throw new SpdyError('the connection to the kubelet ended before the command');
    yield messageOn('error', status.length > 0 ? status : Buffer.from('{"metadata":{},"status":"Success"}'));
  } catch (error) {
    if (!(error instanceof SpdyError)) throw error;
    yield failureOf(internalError(error.message));
  }
}

const messageOn = (name: Stream, data: Buffer): Buffer => Buffer.concat([Buffer.of(CHANNEL[name]), data]);
const failureOf = (error: ApiError): Buffer => messageOn('error', Buffer.from(JSON.stringify(error.toStatus())));
