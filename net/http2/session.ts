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

/** A session's settings and event callbacks. */
export interface SessionOptions {
  readonly role: 'client' | 'server';
  /** Maximum number of concurrent streams that the peer may open. A client allows none. */
  readonly maxStreams: number;
  /** The bytes that a stream may receive before its user has consumed them. */
  readonly streamWindowBytes: number;
  /** The largest header list that is accepted; default HTTP2_LIMITS.maxHeaderListBytes. */
  readonly maxHeaderBytes?: number;
  /** A stream with this much queued asks its user to wait, until half of it has been sent. */
  readonly streamQueueBytes?: number;
  /**
   * Sends a ping after `timeMs` without a read, and closes the session if nothing arrives within `timeoutMs`. With
   * `onlyInUse`, pings are sent only while a stream is open.
   */
  readonly keepalive: { readonly timeMs: number; readonly timeoutMs: number; readonly onlyInUse: boolean };
  /**
   * Server only: called when a request begins, and must set `stream.user`. The fields are valid only until the next
   * header block.
   */
  readonly onRequest?: (stream: Stream, fields: readonly HeaderField[], count: number, isTooLarge: boolean) => void;
  /** Resolves when input of this size may be processed. The socket is paused meanwhile. Default: at once. */
  readonly admitInput?: ((sizeBytes: number) => Promise<void>) | undefined;
  /** Client only: called whenever the server sends its settings. */
  readonly onSettings?: () => void;
  /** Client only: called when the session accepts no new streams. */
  readonly onGoAway?: () => void;
  /** The debug data of GOAWAY on a graceful shutdown. */
  readonly goodbye?: string;
  /**
   * Called for each PING. `hasSent` reports whether HEADERS or DATA were sent since the previous one. Errors:
   * ConnectionError, which ends the session.
   */
  readonly onPing?: (hasSent: boolean) => void;
  readonly onClosed: () => void;
  /** Called when an internal error ends the session. */
  readonly onDefect: (error: unknown) => void;
}

/** The state that all sessions of a server or a client share. */
export interface SessionGroup {
  readonly slabs: SlabPool;
  /** Schedules `flush` for the end of this event loop turn. */
  flushSoon(session: Session): void;
  /** Schedules `flush` within `pingAnswerMs`. */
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
  /** The payload of the peer's last ping, while its acknowledgement waits for other frames. */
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
    this.#life.begin((chunk, maxFrames) => this.#incoming.push(chunk, maxFrames), options.admitInput);
  }

  get isClosed(): boolean {
    return this.#life.isClosed;
  }

  /** Whether a client may open a stream now. */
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

  /**
   * Sends part of a body, which is not copied if it has to be queued. Returns false if the user must wait for `onRoom`.
   */
  data(stream: Stream, bytes: Uint8Array, isEnd = false): boolean {
    return this.outgoing.data(stream, bytes, isEnd);
  }

  /** Like `data`, for data in several buffers. */
  parts(stream: Stream, parts: readonly Uint8Array[]): boolean {
    return this.outgoing.parts(stream, parts);
  }

  /** Like `data`, between a short `head`, which may be modified afterwards, and a `tail`. */
  framed(stream: Stream, head: Uint8Array, body: Uint8Array, tail: Uint8Array): boolean {
    return this.outgoing.framed(stream, head, body, tail);
  }

  /** Credits the stream's window with bytes that its user has consumed. */
  consume(stream: Stream, sizeBytes: number): void {
    this.streams.consume(stream, sizeBytes);
  }

  /**
   * Extends the stream's window although its user has not consumed the earlier bytes, because it needs the rest of a
   * message.
   */
  admit(stream: Stream, sizeBytes: number): void {
    this.streams.admit(stream, sizeBytes);
  }

  /** Resets a stream without notifying its user. */
  reset(stream: Stream, code: ErrorCode): void {
    if (stream.isGone) return;
    this.streams.reset(stream.id, code);
    stream.user = undefined;
    this.drop(stream, code);
  }

  /** Lets streams finish and accepts no new ones. */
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

  /** Checks the connection's deadlines. Called every `sweepMs`. */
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
      // A server is done once its response is complete, even before the request ends; a client waits for the response.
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
    // The response is complete, even if part of the request is unsent.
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
    this.outgoing.resumeStreams(this.streams.all());
    this.options.onSettings?.();
  }

  /**
   * A ping after DATA measures the connection and arrives with the next request. Its acknowledgement is sent with the
   * next frames, or after `pingAnswerMs`; on its own it would wake the peer needlessly while that request is being
   * served.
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

  /** Called when the peer accepts no streams above `lastStreamId`. */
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

  // The calls and events of the connection's lifecycle.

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
    // The frame writer handles only frames, and nothing has been written yet.
    this.#socket.write(CLIENT_PREFACE);
  }
}

/** Returns the settings that this side sends. */
function ourSettings({ role, maxStreams, streamWindowBytes }: SessionOptions, maxHeaderBytes: number): Uint8Array {
  return settingsPayload([
    role === 'client' ? [Setting.ENABLE_PUSH, 0] : [Setting.MAX_CONCURRENT_STREAMS, maxStreams],
    [Setting.INITIAL_WINDOW_SIZE, streamWindowBytes],
    [Setting.MAX_HEADER_LIST_SIZE, maxHeaderBytes],
  ]);
}
