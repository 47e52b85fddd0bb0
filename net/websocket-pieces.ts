import { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { TextDecoder } from 'node:util';

/** Takes the next bytes of a message. A piece is never empty. */
export type OnPiece = (piece: Buffer, position: { readonly isFirst: boolean }) => void;

interface Receiver {
  readonly maxMessageBytes: number;
  readonly onPiece: OnPiece;
  /** Called with the status code for a violation of the protocol. Later input is ignored. */
  readonly onFault: (code: number) => void;
}

/** Source: RFC 6455, sections 5.2 and 7.4.1. */
const OPCODE = { continuation: 0, text: 1, binary: 2, close: 8 } as const;
const FAULT = { protocol: 1002, encoding: 1007, size: 1009 } as const;
const MASK_BYTES = 4;
const LONGEST_HEAD_BYTES = 14;
const NOTHING: Buffer = Buffer.alloc(0);

/**
 * Passes on a client's messages as their bytes arrive, whereas `ws` would collect each. Returns the connection for `ws`,
 * from which it reads only the control frames. Pausing that connection stops the pieces too.
 */
export function divertMessages(socket: Duplex, head: Buffer, receiver: Receiver): Duplex {
  const control = new Duplex({
    read: () => undefined,
    writev(chunks, done) {
      socket.cork();
      for (const [index, { chunk }] of chunks.entries())
        socket.write(chunk, index === chunks.length - 1 ? done : undefined);
      socket.uncork();
    },
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  if (!socket.readable || !socket.writable) return control.destroy();
  if (socket instanceof Socket) socket.setTimeout(0).setNoDelay();
  const reader = new PieceReader(receiver, (bytes) => control.push(bytes));
  const onData = (chunk: Buffer): void => {
    let rest = chunk;
    while (rest.length > 0 && (!socket.isPaused() || socket.destroyed)) rest = reader.read(rest);
    if (rest.length > 0) socket.unshift(rest);
  };
  if (head.length > 0) socket.unshift(head);
  control.on('pause', () => socket.pause());
  control.on('resume', () => control.isPaused() || socket.resume());
  socket.on('data', onData);
  socket.on('end', () => control.push(null));
  socket.on('error', () => socket.destroy());
  socket.on('close', () => {
    socket.off('data', onData);
    onData(socket.read(socket.readableLength) ?? NOTHING);
    control.destroy();
  });
  return control;
}

interface Frame {
  readonly opcode: number;
  readonly isFinal: boolean;
  readonly mask: Buffer;
  readonly sizeBytes: number;
  readBytes: number;
}

/** Parses the frames of a client. It holds no more than the head of one. */
export class PieceReader {
  readonly #receiver: Receiver;
  readonly #onControl: (bytes: Buffer) => void;
  #head = NOTHING;
  #frame: Frame | undefined;
  /** The unfinished message. Only a text has a decoder, which validates it. */
  #message: { readBytes: number; readonly decoder: TextDecoder | undefined } | undefined;
  #hasEnded = false;

  /** `onControl` gets the bytes of control frames as they were sent. */
  constructor(receiver: Receiver, onControl: (bytes: Buffer) => void) {
    this.#receiver = receiver;
    this.#onControl = onControl;
  }

  /** Reads at most one head or piece, which it unmasks in place. Returns the rest. */
  read(bytes: Buffer): Buffer {
    if (this.#hasEnded) return NOTHING;
    const readBytes = this.#frame === undefined ? this.#readHead(bytes) : this.#readPayload(this.#frame, bytes);
    if (this.#frame !== undefined && this.#frame.readBytes === this.#frame.sizeBytes) this.#finish(this.#frame);
    return bytes.subarray(readBytes);
  }

  #readHead(bytes: Buffer): number {
    const knownBytes = this.#head.length;
    const head = Buffer.concat([this.#head, bytes.subarray(0, LONGEST_HEAD_BYTES)]);
    const [first = 0, second = 0x80] = head;
    const hasReservedBits = (first & 0x70) !== 0;
    if (hasReservedBits || (second & 0x80) === 0) this.#fail(FAULT.protocol);
    const length = second & 0x7f;
    const headBytes = (length < 126 ? 2 : length === 126 ? 4 : 10) + MASK_BYTES;
    this.#head = head.length < headBytes ? head : NOTHING;
    if (this.#hasEnded || head.length < headBytes) return bytes.length;
    this.#frame = {
      opcode: first & 0x0f,
      isFinal: (first & 0x80) !== 0,
      mask: head.subarray(headBytes - MASK_BYTES, headBytes),
      sizeBytes: length < 126 ? length : length === 126 ? head.readUInt16BE(2) : Number(head.readBigUInt64BE(2)),
      readBytes: 0,
    };
    if (isControl(this.#frame)) this.#onControl(head.subarray(0, headBytes));
    else this.#beginData(this.#frame);
    return headBytes - knownBytes;
  }

  #beginData({ opcode, sizeBytes }: Frame): void {
    const isInOrder = (opcode === OPCODE.continuation) === (this.#message !== undefined);
    this.#message ??= {
      readBytes: 0,
      decoder: opcode === OPCODE.text ? new TextDecoder('utf8', { fatal: true }) : undefined,
    };
    if (!isInOrder || opcode > OPCODE.binary) this.#fail(FAULT.protocol);
    else if (this.#message.readBytes + sizeBytes > this.#receiver.maxMessageBytes) this.#fail(FAULT.size);
  }

  #readPayload(frame: Frame, bytes: Buffer): number {
    const { mask, readBytes: offset } = frame;
    const piece = bytes.subarray(0, frame.sizeBytes - offset);
    frame.readBytes += piece.length;
    if (isControl(frame) || this.#message === undefined) {
      this.#onControl(piece);
      return piece.length;
    }
    for (let i = 0; i < piece.length; i++)
      piece[i] = (piece[i] as number) ^ (mask[(offset + i) % MASK_BYTES] as number);
    const isFirst = this.#message.readBytes === 0;
    this.#message.readBytes += piece.length;
    this.#checkText(piece, { stream: true });
    if (!this.#hasEnded) this.#receiver.onPiece(piece, { isFirst });
    return piece.length;
  }

  #finish(frame: Frame): void {
    this.#frame = undefined;
    if (frame.opcode === OPCODE.close) this.#hasEnded = true;
    if (isControl(frame) || !frame.isFinal) return;
    this.#checkText(NOTHING, { stream: false });
    this.#message = undefined;
  }

  #checkText(piece: Buffer, options: { readonly stream: boolean }): void {
    try {
      this.#message?.decoder?.decode(piece, options);
    } catch {
      this.#fail(FAULT.encoding);
    }
  }

  #fail(code: number): void {
    if (!this.#hasEnded) this.#receiver.onFault(code);
    this.#hasEnded = true;
  }
}

const isControl = ({ opcode }: Frame): boolean => opcode >= OPCODE.close;
