import type { Duplex } from 'node:stream';
import { ConnectionLife, type Living } from './connection-life.ts';
import type { SlabPool } from './frame-writer.ts';
import type { HeaderField } from './header-field.ts';
import { type DecodedFields, Incoming, type IncomingOwner } from './incoming.ts';
import { HTTP2_LIMITS } from './limits.ts';
import { Outgoing, type OutgoingEvents } from './outgoing.ts';
import { CLIENT_PREFACE, ErrorCode, Flag, FrameType, MAX_STREAM_ID, Setting } from './protocol.ts';
import { settingsPayload } from './settings.ts';
import { Stream, type WriteFields } from './stream.ts';
import { countDeclared, StreamTable } from './stream-table.ts';

/** How a session is used, and what is called when something happens on it. */
export interface SessionOptions {
  readonly role: 'client' | 'server';
  /** Streams that the other side may have open at one time; a client's server has none. */
  readonly maxStreams: number;
  /** The bytes that a stream may receive before its user has consumed them. */
  readonly streamWindowBytes: number;
  /** The largest header list that is accepted; default HTTP2_LIMITS.maxHeaderListBytes. */
  readonly maxHeaderBytes?: number;
  /** A stream with this much queued asks its user to wait, until half of it is gone. */
  readonly streamQueueBytes?: number;
  /**
   * A ping after so long without a byte read; the session ends when nothing comes in `timeoutMs`. `onlyInUse`: not
   * while no stream is open.
   */
  readonly keepalive: { readonly timeMs: number; readonly timeoutMs: number; readonly onlyInUse: boolean };
  /**
   * A server: a request began. The fields are the session's and change with the next block; `stream.user` is to be set
   * here.
   */
  readonly onRequest?: (stream: Stream, fields: readonly HeaderField[], count: number, isTooLarge: boolean) => void;
  /** A client: the server has told its settings, first or again. */
  readonly onSettings?: () => void;
  /** A client: no new streams may be opened here any more. */
  readonly onGoAway?: () => void;
  /** The text of GOAWAY when the connection ends in order. */
  readonly goodbye?: string;
  /**
   * A PING came; `hasSent`: HEADERS or DATA were sent since the last one. Errors: ConnectionError, which ends the
   * session.
   */
  readonly onPing?: (hasSent: boolean) => void;
  readonly onClosed: () => void;
  /** A defect of ours ended the session. */
  readonly onDefect: (error: unknown) => void;
}

/** The state that all sessions of a server or a client share. */
export interface SessionGroup {
  readonly slabs: SlabPool;
  /** Has `flush` called at the end of this turn of the event loop. */
  flushSoon(session: Session): void;
  /** The same within `pingAnswerMs`. */
  flushLater(session: Session): void;
}

/** One HTTP/2 connection, from its first byte to its end, as a server or as a client. */
export class Session implements IncomingOwner, OutgoingEvents, Living {
  readonly options: SessionOptions;
  readonly outgoing: Outgoing;
  readonly streams: StreamTable;
  readonly #socket: Duplex;
  readonly #group: SessionGroup;
  readonly #incoming: Incoming;
  readonly #life: ConnectionLife;
  #nextStreamId = 1;
  #peerMaxStreams = Number.POSITIVE_INFINITY;
  /** What the other side's last ping held, while its answer waits for other frames. */
  #pingToAnswer: Buffer | undefined;

  constructor(socket: Duplex, options: SessionOptions, group: SessionGroup) {
    this.options = options;
    this.#socket = socket;
    this.#group = group;
    this.#life = new ConnectionLife(socket, this, { keepalive: options.keepalive, goodbye: options.goodbye ?? '' });
    this.outgoing = new Outgoing(socket, group.slabs, this, options.streamQueueBytes ?? HTTP2_LIMITS.streamQueueBytes);
    const { maxHeaderBytes = HTTP2_LIMITS.maxHeaderListBytes } = options;
    if (options.role === 'client') this.#preface();
    this.outgoing.control(FrameType.SETTINGS << 8, 0, ourSettings(options, maxHeaderBytes));
    this.streams = new StreamTable(this.outgoing, options.streamWindowBytes);
    this.#incoming = new Incoming(this, maxHeaderBytes);
    this.#life.begin((chunk) => this.#incoming.push(chunk));
  }

  get isClosed(): boolean {
    return this.#life.isClosed;
  }

  /** A client may open a stream now. */
  get hasRoom(): boolean {
    return this.#life.isOpen && this.streams.size < this.#peerMaxStreams && this.#nextStreamId < MAX_STREAM_ID - 2;
  }

  /** Opens a stream of a client: `write` encodes the request's fields. */
  request(write: WriteFields, isEnd: boolean): Stream {
    const stream = this.#add(this.#nextStreamId);
    this.#nextStreamId += 2;
    this.headers(stream, write, isEnd);
    return stream;
  }

  /** Sends headers, before anything else on the stream: `write` encodes the fields. */
  headers(stream: Stream, write: WriteFields, isEnd: boolean): void {
    if (!stream.isGone) this.outgoing.headers(stream, write, isEnd);
  }

  /** Ends our half with trailers, after what is queued; `write` may be called later. */
  trailers(stream: Stream, write: WriteFields): void {
    this.outgoing.trailers(stream, write);
  }

  /** Sends a piece of a body, which is not copied when it has to wait; false when the user is to wait for `onRoom`. */
  data(stream: Stream, bytes: Uint8Array, isEnd = false): boolean {
    return this.outgoing.data(stream, bytes, isEnd);
  }

  /** The same for a piece that is in parts. */
  parts(stream: Stream, parts: readonly Uint8Array[]): boolean {
    return this.outgoing.parts(stream, parts);
  }

  /** The same for a piece between a short `head`, which may change afterwards, and `tail`. */
  framed(stream: Stream, head: Uint8Array, body: Uint8Array, tail: Uint8Array): boolean {
    return this.outgoing.framed(stream, head, body, tail);
  }

  /** The user of a stream has taken so many bytes: as many more may come. */
  consume(stream: Stream, sizeBytes: number): void {
    this.streams.consume(stream, sizeBytes);
  }

  /**
   * Lets so many bytes more come, though the user has not taken those before them: it waits for the rest of a message.
   */
  admit(stream: Stream, sizeBytes: number): void {
    this.streams.admit(stream, sizeBytes);
  }

  /** Ends a stream before its time. Its user is not told. */
  reset(stream: Stream, code: ErrorCode): void {
    if (stream.isGone) return;
    this.streams.reset(stream.id, code);
    stream.user = undefined;
    this.drop(stream, code);
  }

  /** Lets streams finish and takes no new ones. */
  drain(): void {
    this.#life.drain();
  }

  destroy(): void {
    this.#life.destroy();
  }

  flush(): void {
    this.#answerPing();
    this.outgoing.flush();
    if (this.outgoing.isOverrun) this.destroy();
  }

  /** Looks after the connection, every `sweepMs`. */
  sweep(nowMs: number): void {
    this.#incoming.sweep();
    this.#life.sweep(nowMs);
  }

  // The events of the sender.

  onDirty(): void {
    this.#group.flushSoon(this);
  }

  onLocalEnd(stream: Stream): void {
    if (!stream.isRemoteEnded) {
      // A server's answer that came before the end of the request is complete; a client waits for its answer.
      if (this.options.role === 'client') return;
      this.streams.reset(stream.id, ErrorCode.NO_ERROR);
    } else this.#incoming.onGoodEnd();
    const { user } = stream;
    stream.user = undefined;
    this.drop(stream, ErrorCode.NO_ERROR);
    user?.onSent?.();
  }

  // The calls and events of the receiver.

  get role(): SessionOptions['role'] {
    return this.options.role;
  }

  get isCrowded(): boolean {
    return this.streams.size >= this.options.maxStreams;
  }

  takesStream(streamId: number): boolean {
    return this.#life.takesStream(streamId);
  }

  isIdle(streamId: number): boolean {
    if (this.options.role === 'client') return streamId >= this.#nextStreamId || streamId % 2 === 0;
    return this.streams.isIdle(streamId);
  }

  open(streamId: number, isEnd: boolean, { fields, count, isTooLarge }: DecodedFields): void {
    const stream = this.#add(streamId);
    stream.isRemoteEnded = isEnd;
    this.options.onRequest?.(stream, fields, count, isTooLarge);
    countDeclared(stream, 0, isEnd);
    if (isEnd) stream.user?.onEnd();
  }

  onAnswer(stream: Stream, { fields, count }: DecodedFields): void {
    stream.user?.onHeaders(fields, count);
  }

  onData(stream: Stream, bytes: Buffer, start: number, end: number): void {
    stream.user?.onData(bytes.subarray(start, end));
  }

  onRemoteEnd(stream: Stream): void {
    stream.isRemoteEnded = true;
    stream.user?.onEnd();
    if (stream.isGone || this.options.role === 'server') return;
    // The answer is complete, whatever of the request is still to be sent.
    if (!stream.isLocalEnded) this.streams.reset(stream.id, ErrorCode.CANCEL);
    stream.user = undefined;
    this.drop(stream, ErrorCode.NO_ERROR);
  }

  onSetting(setting: number, value: number): void {
    if (setting === Setting.HEADER_TABLE_SIZE) this.outgoing.encoder.resize(value);
    else if (setting === Setting.INITIAL_WINDOW_SIZE) this.outgoing.setInitialWindow(value, this.streams.all());
    else if (setting === Setting.MAX_CONCURRENT_STREAMS) this.#peerMaxStreams = value;
  }

  onSettings(): void {
    this.options.onSettings?.();
  }

  /**
   * After DATA a ping measures the connection, and comes with the next request: its answer leaves with the next frames,
   * or after `pingAnswerMs`. By itself it would wake the other side for nothing, while that request is being served.
   */
  onPing(payload: Buffer): boolean {
    const { hasSentOnStreams } = this.outgoing;
    this.outgoing.hasSentOnStreams = false;
    this.#answerPing();
    this.#pingToAnswer = Buffer.from(payload);
    if (hasSentOnStreams) this.#group.flushLater(this);
    else this.#answerPing();
    this.options.onPing?.(hasSentOnStreams);
    return hasSentOnStreams;
  }

  onPingAnswered(payload: Buffer): void {
    this.#life.onPingAnswered(payload);
  }

  /** The other side takes no streams above `lastStreamId`. */
  onGoAway(lastStreamId: number): void {
    if (this.options.role === 'server') return;
    this.options.onGoAway?.();
    for (const stream of this.streams.all()) {
      if (stream.id > lastStreamId) this.drop(stream, ErrorCode.REFUSED_STREAM);
    }
    this.#life.onGoAway(lastStreamId);
  }

  drop(stream: Stream, code: ErrorCode): void {
    const { user } = stream;
    stream.user = undefined;
    this.outgoing.drop(stream);
    this.streams.remove(stream);
    user?.onGone(code);
    this.#life.onStreamGone();
  }

  // The calls and events of the connection's life.

  get streamCount(): number {
    return this.streams.size;
  }

  get lastStreamId(): number {
    return this.streams.lastId;
  }

  get isUnfinished(): boolean {
    return this.#incoming.isUnfinished;
  }

  control(typeAndFlags: number, streamId: number, payload: Uint8Array): void {
    this.outgoing.control(typeAndFlags, streamId, payload);
  }

  endSocket(): void {
    this.outgoing.end();
  }

  dropAll(): void {
    for (const stream of this.streams.all()) this.drop(stream, ErrorCode.INTERNAL_ERROR);
  }

  onClosed(): void {
    this.options.onClosed();
  }

  onDefect(error: unknown): void {
    this.options.onDefect(error);
  }

  #answerPing(): void {
    const payload = this.#pingToAnswer;
    if (payload === undefined) return;
    this.#pingToAnswer = undefined;
    this.outgoing.control((FrameType.PING << 8) | Flag.ACK, 0, payload);
  }

  #add(id: number): Stream {
    const windows = { send: this.outgoing.initialWindow, receive: this.options.streamWindowBytes };
    const stream = new Stream(id, windows, this.#incoming.sweeps);
    this.streams.add(stream);
    return stream;
  }

  #preface(): void {
    // The frame writer knows frames alone; nothing was written before this.
    this.#socket.write(CLIENT_PREFACE);
  }
}

/** The settings that this side sends. */
function ourSettings({ role, maxStreams, streamWindowBytes }: SessionOptions, maxHeaderBytes: number): Uint8Array {
  return settingsPayload([
    role === 'client' ? [Setting.ENABLE_PUSH, 0] : [Setting.MAX_CONCURRENT_STREAMS, maxStreams],
    [Setting.INITIAL_WINDOW_SIZE, streamWindowBytes],
    [Setting.MAX_HEADER_LIST_SIZE, maxHeaderBytes],
  ]);
}
