import { StoreError } from '../../base/store-error.ts';
import type { Connection } from '../../io/interfaces.ts';
import { decodePeerFrame, encodePeerFrame, type PeerHello } from '../../proto/gen/peer.ts';
import { PEER_LIMITS } from '../limits.ts';
import type { MemberIo } from '../member-io.ts';
import { PeerCalls, type PeerQuestion, type PeerResult } from './calls.ts';
import { FrameReader, framed } from './frames.ts';
import { helloTo, type PeerIdentity, releaseRefusalOf } from './hello.ts';

/** A request-response connection to a peer, for a member that has not joined consensus yet. */
export class PeerDialog {
  readonly #connection: Connection;
  readonly #calls: PeerCalls;
  #isOpen = true;
  /** Set if the peer's release is too old. */
  #refusal: string | undefined;

  private constructor(connection: Connection, io: Pick<MemberIo, 'clock'>) {
    this.#connection = connection;
    this.#calls = new PeerCalls(io.clock);
  }

  /** Connects to a peer. `to` is its expected member id, or 0 if unknown. Errors: NetworkError. */
  static async open(
    address: string,
    io: Pick<MemberIo, 'clock' | 'network'>,
    { self, to }: { readonly self: PeerIdentity; readonly to: bigint },
  ): Promise<PeerDialog> {
    const connection = await io.network.connect(address, { timeoutMs: PEER_LIMITS.connectTimeoutMs });
    const dialog = new PeerDialog(connection, io);
    const reader = new FrameReader(PEER_LIMITS.maxFrameBytes);
    connection.onClose(() => dialog.#end());
    connection.onData((chunk) => {
      try {
        for (const payload of reader.read(chunk)) {
          const { frame } = decodePeerFrame(payload);
          if (frame?.case === 'hello') dialog.#greeted(frame.hello);
          else if (frame?.case === 'answer') dialog.#calls.answer(frame.answer);
        }
      } catch {
        dialog.close(); // malformed data
      }
    });
    connection.write(framed(encodePeerFrame({ frame: { case: 'hello', hello: helloTo(self, to) } })));
    return dialog;
  }

  /** Makes one call over a temporary connection to whichever member listens there. Errors: StoreError, NetworkError. */
  static async askOnce(
    address: string,
    io: Pick<MemberIo, 'clock' | 'network'>,
    call: { readonly self: PeerIdentity; readonly question: PeerQuestion; readonly timeoutMs: number },
  ): Promise<PeerResult> {
    const dialog = await PeerDialog.open(address, io, { self: call.self, to: 0n });
    try {
      return await dialog.ask(call.question, call.timeoutMs);
    } finally {
      dialog.close();
    }
  }

  /** Sends a call. Errors: the peer's error; TIMEOUT, TIMEOUT_CONNECTION_LOST; UNKNOWN if its release is too old. */
  async ask(question: PeerQuestion, timeoutMs: number): Promise<PeerResult> {
    try {
      return await this.#calls.start(question, timeoutMs, (call) => {
        if (!this.#isOpen) throw new StoreError('TIMEOUT_CONNECTION_LOST', 'the connection was closed');
        this.#connection.write(framed(encodePeerFrame({ frame: { case: 'call', call } })));
        return true;
      });
    } catch (error) {
      throw this.#refusal === undefined ? error : new StoreError('UNKNOWN', this.#refusal);
    }
  }

  close(): void {
    this.#end();
    this.#connection.close();
  }

  #greeted(hello: PeerHello): void {
    this.#refusal = releaseRefusalOf(hello);
    if (this.#refusal !== undefined) this.close();
  }

  #end(): void {
    this.#isOpen = false;
    this.#calls.failAll();
  }
}
