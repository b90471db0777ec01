/** Processes the frames of the peer (RFC 9113, section 6). */
import { Buffer } from "node:buffer";
import { tinyFrameBytes } from "../../limits.ts";
import {
  ConnectionError,
  errorCodes,
  frameFlags,
  frameTypes,
  idMask,
  StreamError,
  uint32At,
  windowBytesMax,
} from "./codes.ts";
import type { Connection } from "./connection.ts";
import { FrameReader, type FrameSink } from "./frame_reader.ts";
import { requireHead } from "./frame_rules.ts";
import { type HeaderBlock, HeaderBlocks } from "./header_blocks.ts";
import {
  type ReceivedHeaders,
  requestHeaders,
  responseHeaders,
  trailerHeaders,
} from "./header_fields.ts";
import { changedSettings } from "./settings.ts";
import { StreamState } from "./stream_state.ts";

/** Unread answers of a client. Above this, the server refuses its next requests. */
const connectionUnsentBytesMax = 256 * 1024 * 1024;

const { protocolError, frameSizeError, flowControlError, streamClosed } =
  errorCodes;
/** Receives the frames of one connection. */
export class Receiver implements FrameSink {
  readonly #connection: Connection;
  readonly #reader: FrameReader;
  readonly #blocks = new HeaderBlocks();
  #hasSettings = false;
  #nowMs = 0;
  /**
   * The stream of the current DATA frame, and if that is its last. Undefined if the data is
   * ignored.
   */
  #dataStream: StreamState | undefined;
  #isLastData = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#reader = new FrameReader(this, connection.isServer);
  }

  receive(chunk: Uint8Array, nowMs: number): void {
    this.#nowMs = nowMs;
    this.#reader.read(chunk);
  }

  onHead(type: number, flags: number, streamId: number, length: number): void {
    if (!this.#hasSettings && type !== frameTypes.settings) {
      throw protocolFault("The peer does not speak HTTP/2");
    }
    requireHead(type, streamId, length);
    const { openStreamId } = this.#blocks;
    if (
      openStreamId > 0 &&
      (type !== frameTypes.continuation || streamId !== openStreamId)
    ) throw protocolFault("A header block is interrupted by another frame");
    if (type === frameTypes.data) this.#beginData(streamId, flags, length);
  }

  onFrame(
    type: number,
    flags: number,
    streamId: number,
    payload: Uint8Array,
  ): void {
    try {
      this.#handle(type, flags, streamId, payload);
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      this.#fail(streamId, error);
    }
  }

  onData(chunk: Uint8Array, from: number, to: number): void {
    const stream = this.#dataStream;
    if (stream && !stream.isClosed) stream.take(chunk, from, to);
  }

  onDataEnd(): void {
    const stream = this.#dataStream;
    this.#dataStream = undefined;
    if (stream && !stream.isClosed && this.#isLastData) {
      this.#ended(stream, undefined);
    }
    this.#connection.credit(stream);
  }

  #beginData(streamId: number, flags: number, length: number): void {
    const { streams, window } = this.#connection;
    this.#isLastData = (flags & frameFlags.endStream) !== 0;
    if (!window.take(length)) {
      throw new ConnectionError(
        flowControlError,
        "The peer exceeds the window of the connection",
      );
    }
    if (length === 0 && !this.#isLastData) {
      this.#connection.limits.countEmptyFrame(this.#nowMs);
    }
    const stream = streams.open.get(streamId);
    if (!stream) return this.#requireClosed(streamId);
    if (stream.isRemoteEnded) {
      this.#fail(
        streamId,
        new StreamError(streamClosed, "DATA after the end of the stream"),
      );
    } else if (!stream.receiveWindow.take(length)) {
      this.#fail(
        streamId,
        new StreamError(
          flowControlError,
          "The peer exceeds the window of the stream",
        ),
      );
    } else this.#dataStream = stream;
  }

  /** Frames on closed streams are ignored, unless the peer must know that the stream is closed. */
  #requireClosed(streamId: number): void {
    const closed = this.#connection.streams.closed(streamId);
    if (closed === "idle") {
      throw protocolFault(`Stream ${streamId} is not open yet`);
    }
    if (closed === "ended by the peer") {
      throw new ConnectionError(
        streamClosed,
        `The peer uses stream ${streamId} after its end`,
      );
    }
  }

  #handle(
    type: number,
    flags: number,
    streamId: number,
    payload: Uint8Array,
  ): void {
    const connection = this.#connection;
    switch (type) {
      case frameTypes.headers:
        return this.#onBlock(this.#blocks.begin(streamId, flags, payload));
      case frameTypes.continuation:
        if (this.#blocks.openStreamId === 0) {
          throw protocolFault("A CONTINUATION frame has no header block");
        }
        return this.#onBlock(this.#blocks.continue(flags, payload));
      case frameTypes.rstStream:
        return this.#onReset(streamId, uint32At(payload, 0));
      case frameTypes.settings:
        return this.#onSettings(flags, payload);
      case frameTypes.pushPromise:
        throw protocolFault("The peer sends PUSH_PROMISE, which is disabled");
      case frameTypes.ping:
        if (flags & frameFlags.ack) return connection.events.onPong(payload);
        connection.limits.countAnswer();
        return connection.sender.frames.frame(
          frameTypes.ping,
          frameFlags.ack,
          0,
          payload,
        );
      case frameTypes.goaway:
        return this.#onGoaway(payload);
      case frameTypes.windowUpdate:
        return this.#onWindowUpdate(
          streamId,
          uint32At(payload, 0) & idMask,
        );
      default:
        // PRIORITY, which is obsolete, and unknown frames.
        connection.limits.countEmptyFrame(this.#nowMs);
        if (
          type === frameTypes.priority &&
          (uint32At(payload, 0) & idMask) === streamId
        ) throw new StreamError(protocolError, "The stream depends on itself");
    }
  }

  #onBlock(block: HeaderBlock | undefined): void {
    if (!block) return;
    const { streams, isServer } = this.#connection;
    const stream = streams.open.get(block.streamId);
    if (stream) {
      if (stream.isRemoteEnded) {
        throw new ConnectionError(
          streamClosed,
          "HEADERS after the end of the stream",
        );
      }
      if (block.fault) throw block.fault;
      if (!isServer && !stream.hasResponse) this.#onResponse(stream, block);
      else if (block.isEnd) this.#ended(stream, trailerHeaders(block.fields));
      else throw new StreamError(protocolError, "Trailers do not end a stream");
      return;
    }
    if (isServer && block.streamId > streams.lastPeerId) this.#onRequest(block);
    else {
      this.#requireClosed(block.streamId);
      if (isServer && streams.closed(block.streamId) === "unknown") {
        throw protocolFault(
          `Stream ${block.streamId} is opened after a later one`,
        );
      }
    }
  }

  #onRequest({ streamId, isEnd, fields, fault }: HeaderBlock): void {
    const connection = this.#connection;
    const { streams, sender, settings } = connection;
    if (streamId % 2 === 0) {
      throw protocolFault(`The client opens stream ${streamId}`);
    }
    streams.lastPeerId = streamId;
    if (fault) throw fault;
    const headers = requestHeaders(fields);
    if (
      connection.isClosing || connection.isFull ||
      sender.waitingBytes > connectionUnsentBytesMax
    ) throw new StreamError(errorCodes.refusedStream, "Too many streams");
    const stream = new StreamState(streamId, settings.initialWindowSize);
    stream.expect(headers);
    if (isEnd && !stream.isComplete) throw lengthFault();
    streams.open.set(streamId, stream);
    connection.events.onRequest(stream, headers, isEnd);
    if (isEnd && !stream.isClosed) this.#ended(stream, undefined);
  }

  #onResponse(stream: StreamState, { fields, isEnd }: HeaderBlock): void {
    const headers = responseHeaders(fields);
    if (Number(headers[":status"]) < 200) {
      if (isEnd) {
        throw new StreamError(
          protocolError,
          "The response ends without a status",
        );
      }
      // An informational response. The final one follows.
      this.#connection.limits.countEmptyFrame(this.#nowMs);
      return;
    }
    stream.hasResponse = true;
    stream.expect(headers);
    stream.events.onResponse(headers, isEnd);
    if (isEnd && !stream.isClosed) this.#ended(stream, undefined);
  }

  #ended(stream: StreamState, trailers: ReceivedHeaders | undefined): void {
    // A client does not check the length. The response to a HEAD request has a length but no
    // content.
    if (!stream.isComplete && this.#connection.isServer) {
      return this.#fail(stream.id, lengthFault());
    }
    stream.isRemoteEnded = true;
    if (stream.isLocalEnded) this.#connection.close(stream, true);
    stream.events.onEnd(trailers);
  }

  #onReset(streamId: number, code: number): void {
    const connection = this.#connection;
    const stream = connection.streams.open.get(streamId);
    if (!stream) {
      if (connection.streams.closed(streamId) === "idle") {
        throw protocolFault(`Stream ${streamId} is not open yet`);
      }
      return;
    }
    if (connection.isServer) connection.limits.countReset(this.#nowMs);
    if (code === errorCodes.noError && stream.isRemoteEnded) {
      stream.isLocalEnded = true;
      connection.close(stream, true);
      stream.events.onStopSending();
    } else connection.onReset(stream, code);
  }

  #onSettings(flags: number, payload: Uint8Array): void {
    const connection = this.#connection;
    if (flags & frameFlags.ack) {
      if (payload.length > 0) {
        throw new ConnectionError(
          frameSizeError,
          "The ack of settings is not empty",
        );
      }
      return connection.events.onSettingsAck();
    }
    const settings = changedSettings(connection.settings, payload);
    connection.limits.countAnswer();
    if (this.#hasSettings) connection.limits.countEmptyFrame(this.#nowMs);
    this.#hasSettings = true;
    connection.changeSettings(settings);
    connection.events.onSettings(settings);
    connection.openWaiting();
    this.#countTinyFrames();
  }

  #onGoaway(payload: Uint8Array): void {
    if (payload.length < 8) {
      throw new ConnectionError(frameSizeError, "A GOAWAY frame is too short");
    }
    const connection = this.#connection;
    const lastId = uint32At(payload, 0) & idMask;
    // This comes first, because the owner may close the connection in `onGoaway`.
    if (!connection.isServer) connection.refuseAbove(lastId);
    connection.events.onGoaway(
      uint32At(payload, 4),
      lastId,
      Buffer.from(payload.subarray(8)),
    );
  }

  #onWindowUpdate(streamId: number, bytes: number): void {
    const { streams, sender } = this.#connection;
    if (streamId === 0) {
      if (bytes === 0) throw protocolFault("A window increment is 0");
      sender.window += bytes;
      if (sender.window > windowBytesMax) {
        throw new ConnectionError(flowControlError, "The window is too large");
      }
      sender.pump();
    } else {
      const stream = streams.open.get(streamId);
      if (!stream) {
        if (streams.closed(streamId) !== "idle") return;
        throw protocolFault(`Stream ${streamId} is not open yet`);
      }
      if (bytes === 0) {
        throw new StreamError(protocolError, "A window increment is 0");
      }
      if (stream.sendWindow + bytes > windowBytesMax) {
        throw new StreamError(flowControlError, "The window is too large");
      }
      sender.changeWindow(stream, bytes);
    }
    // A frame can also be small because an ordinary window is almost used up.
    if (bytes >= tinyFrameBytes) sender.tinyFrames = 0;
    this.#countTinyFrames();
  }

  #countTinyFrames(): void {
    const { sender, limits } = this.#connection;
    for (; sender.tinyFrames > 0; sender.tinyFrames--) {
      limits.countEmptyFrame(this.#nowMs);
    }
  }

  /** Ends a stream because of an error of the peer. */
  #fail(streamId: number, fault: StreamError): void {
    const connection = this.#connection;
    const stream = connection.streams.open.get(streamId);
    if (connection.isServer && !connection.isClosing) {
      connection.limits.countReset(this.#nowMs);
    }
    connection.limits.countAnswer();
    if (stream) connection.reset(stream, fault.code, fault);
    else if (connection.isServer && fault.code === errorCodes.enhanceYourCalm) {
      connection.refuseId(streamId, fault.message);
    } else connection.resetId(streamId, fault.code);
  }
}

function protocolFault(message: string): ConnectionError {
  return new ConnectionError(protocolError, message);
}

function lengthFault(): StreamError {
  return new StreamError(
    protocolError,
    "The length of the content differs from content-length",
  );
}
