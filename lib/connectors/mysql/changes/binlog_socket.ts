/** A connection that receives a binlog. It stops reading under backpressure, so the backlog stays at the server. */
import { Buffer } from "node:buffer";
import { systemRandom } from "../../../base/random.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { Bytes } from "../binlog/bytes.ts";
import { event } from "../binlog/decoder.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import type { Connection } from "../connection.ts";

/** Pause between two heartbeats of an idle server, and its silence after which a source reconnects. */
const mysqlHeartbeatMs = 200;
const mysqlSilenceMs = 30_000;
/** Bytes of the binlog that are received and not yet read. With more, the source stops reading its socket. */
const mysqlReadAheadBytes = 512 * 1024;

/** A packet starts with three bytes of length and a number. One of this length has a sequel. */
const headBytes = 4, fullPacket = 0xff_ffff;
const command = { dump: 0x12, dumpGtids: 0x1e };
const packet = { event: 0, error: 255 };

/** One packet of a compressed transaction that has several. */
export class Piece extends Bytes {
  isLast = false;
}

export class BinlogSocket {
  #received = new ByteWriter();
  #at = 0;
  /** Bytes that came while the events in `#received` were in use. */
  readonly #waiting = new ByteWriter();
  /** The parts of an event of 16 MiB or more. */
  readonly #parts = new ByteWriter();
  #isJoined = false;
  #isInPieces = false;
  #failure: Error | undefined;
  #onData: (() => void) | undefined;
  #onRoom: (() => void) | undefined;

  /** Asks for the transactions that are not in `from`. The socket ends with the connection. */
  async start(db: Connection, from: GtidSet): Promise<void> {
    const heartbeatNs = mysqlHeartbeatMs * 1e6;
    await db.query(
      `set @master_binlog_checksum = 'CRC32', @source_binlog_checksum = 'CRC32',
        @master_heartbeat_period = ${heartbeatNs}, @source_heartbeat_period = ${heartbeatNs},
        @mariadb_slave_capability = 4, @slave_connect_state = ?, net_write_timeout = 86400`,
      [`${from}`],
    );
    db.takeOver({
      data: (bytes) => {
        this.#waiting.raw(bytes);
        this.#onData?.();
      },
      pace: () =>
        this.#waiting.length < mysqlReadAheadBytes || this.#failure
          ? undefined
          : new Promise((resolve) => this.#onRoom = resolve),
      end: (error) => {
        this.#failure ??= error ?? new Error("the connection was closed");
        this.#onData?.();
        this.#onRoom?.();
      },
    });
    db.socket.write(dumpCommand(from, db.isMariaDb));
  }

  /** Waits for more bytes, after `next` has returned undefined. Earlier events become invalid. */
  async receive(): Promise<void> {
    if (this.#waiting.length === 0 && !this.#failure) {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      const silence = setTimeout(
        () => reject(new Error(`it sent nothing for ${mysqlSilenceMs} ms`)),
        mysqlSilenceMs,
      );
      this.#onData = resolve;
      await promise.finally(() => clearTimeout(silence));
    }
    if (this.#waiting.length === 0 && this.#failure) throw this.#failure;
    const { bytes, length } = this.#received,
      rest = bytes.subarray(this.#at, length);
    if (this.#at > 4 * mysqlReadAheadBytes && !this.#isInPieces) {
      this.#received = new ByteWriter().raw(rest);
    } else if (this.#at > 0) {
      bytes.copyWithin(0, this.#at, length);
      this.#received.length = rest.length;
    }
    this.#received.raw(this.#waiting.written);
    this.#at = this.#waiting.length = 0;
    this.#onRoom?.();
  }

  /** The next event or piece that is complete. */
  next(): Bytes | undefined {
    const { view, length } = this.#received, parts = this.#parts;
    if (this.#isJoined) parts.free();
    this.#isJoined = false;
    while (length - this.#at >= headBytes) {
      const start = this.#at + headBytes,
        size = view.getUint32(this.#at, true) & fullPacket;
      if (start + size > length) break;
      this.#at = start + size;
      const startsPieces = size === fullPacket && !this.#isInPieces &&
        parts.length === 0 && view.getUint8(start + 5) === event.payload;
      if (startsPieces || this.#isInPieces) {
        const piece = new Piece(view, start + Number(startsPieces), this.#at);
        piece.isLast = size < fullPacket;
        this.#isInPieces = !piece.isLast;
        return piece;
      }
      if (size < fullPacket && parts.length === 0) {
        return eventIn(new Bytes(view, start, this.#at));
      }
      parts.range(view, start, this.#at);
      this.#isJoined = size < fullPacket;
      if (this.#isJoined) {
        return eventIn(new Bytes(parts.view, 0, parts.length));
      }
    }
    return undefined;
  }
}

function eventIn(input: Bytes): Bytes {
  const kind = input.uint(1);
  if (kind === packet.event) return input;
  if (kind !== packet.error) throw new Error("the server ended the binlog");
  const errno = input.uint(2), sqlState = input.text(6).slice(1);
  throw Object.assign(new Error(input.text()), { errno, sqlState });
}

/** The server ends an earlier reader with the same id, so each connection draws its own. */
function dumpCommand(from: GtidSet, isMariaDb: boolean): Uint8Array {
  const id = 2 ** 31 + Math.floor(systemRandom() * 2 ** 31), firstOffset = 4;
  const set = isMariaDb ? new Uint8Array(0) : from.encode(), throughGtid = 4;
  const fields: (readonly [value: number, size: number])[] = isMariaDb
    ? [[command.dump, 1], [firstOffset, 4], [0, 2], [id, 4]]
    : [
      [command.dumpGtids, 1],
      [throughGtid, 2],
      [id, 4],
      [0, 4],
      [firstOffset, 4],
      [0, 4],
      [set.length, 4],
    ];
  const length = fields.reduce((sum, [, size]) => sum + size, set.length);
  const bytes = Buffer.alloc(headBytes + length);
  let at = bytes.writeUInt32LE(length);
  for (const [value, size] of fields) at = bytes.writeUIntLE(value, at, size);
  bytes.set(set, at);
  return bytes;
}
