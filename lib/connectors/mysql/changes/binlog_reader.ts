/**
 * The events of a server's binlog. A large compressed transaction is unpacked while it arrives, but its checksum
 * comes last. So a second connection reads it first, and each piece must equal the piece that was checked.
 */
import { crc32 } from "node:zlib";
import { answerOf } from "../../shared/connection/session_writer.ts";
import { DamagedBinlog, rangeOf, UnknownInBinlog } from "../binlog/bytes.ts";
import { BinlogDecoder } from "../binlog/decoder.ts";
import type { BinlogEvent, LogPlace } from "../binlog/events.ts";
import type { GtidSet } from "../binlog/gtid_set.ts";
import { Connection } from "../connection.ts";
import { isServerError, misfit, serverOf, wordsOf } from "../faults.ts";
import { mysqlSetupTimeoutMs } from "../limits.ts";
import type { ServerOptions } from "../server_options.ts";
import { BinlogSocket, Piece } from "./binlog_socket.ts";

/** The CRC-32 of any bytes together with their own CRC-32. */
const soundSum = 0x2144df1c;
const unsentBinlog = 1236;

export class BinlogReader implements Disposable {
  readonly #connections = new Set<Connection>();
  #socket!: BinlogSocket;
  #decoder: BinlogDecoder | undefined;
  /** The first piece of a transaction, until it is decoded. */
  #waiting: Piece | undefined;
  /** The checksums of the pieces that are still to come. */
  #sums: number[] = [];

  constructor(readonly options: ServerOptions, readonly server: number) {}

  /** The end of the last whole event. */
  get place(): LogPlace {
    return this.#decoder!.place;
  }

  /** Asks for the transactions that are not in `from`. */
  async start(from: GtidSet): Promise<void> {
    const db = new Connection(this.options);
    this.#socket = await this.#dump(db, from);
    this.#decoder = new BinlogDecoder(db.isMariaDb);
  }

  /** Undefined if it needs `receive`. */
  next(): BinlogEvent | undefined {
    const decoder = this.#decoder!;
    let event = decoder.more();
    while (!event) {
      const bytes = this.#waiting ?? this.#socket.next();
      if (!bytes) return undefined;
      if (bytes instanceof Piece) {
        if (decoder.hasChecksums) {
          const sum = this.#sums.shift();
          this.#waiting = sum === undefined ? bytes : undefined;
          if (this.#waiting) return undefined;
          if (sum !== sumOf(bytes)) throw wrongSum();
        }
        event = decoder.decodePiece(bytes, bytes.isLast);
      } else event = decoder.decode(bytes.view, bytes.at, bytes.end);
    }
    return event;
  }

  /** Waits for the server. `passed` has all transactions before the open one. Earlier events become invalid. */
  async receive(passed: GtidSet): Promise<void> {
    if (!this.#waiting) return await this.#socket.receive();
    const db = new Connection(this.options);
    this.#sums = await checkedSums(await this.#dump(db, passed));
    this.#connections.delete(db);
    db.close();
  }

  /** Gives a fault of the binlog its place. */
  explained(error: unknown): unknown {
    const cause = error instanceof UnknownInBinlog
      ? "this version does not know"
      : error instanceof DamagedBinlog
      ? "it is damaged:"
      : isServerError(error) && error.errno === unsentBinlog &&
        "the server cannot send it:";
    if (!cause) return error;
    const { fileName, place } = this.#decoder!;
    return misfit(
      `Cannot read the binlog "${fileName}" near offset ${place.offset}: ${cause} ${
        wordsOf(error)
      }. ` +
        "If you purge that file, the source reports a gap and reads on",
    );
  }

  /** Ends each wait. */
  close(reason?: string): void {
    for (const db of this.#connections) db.close(reason);
  }

  [Symbol.dispose](): void {
    this.close();
    this.#decoder?.[Symbol.dispose]();
  }

  async #dump(db: Connection, from: GtidSet): Promise<BinlogSocket> {
    const socket = new BinlogSocket();
    this.#connections.add(db);
    await db.ready();
    db.requireServer(this.server);
    await answerOf(
      serverOf(this.options),
      mysqlSetupTimeoutMs,
      socket.start(db, from),
    );
    return socket;
  }
}

/** The checksum of each piece of the first event that comes in pieces. */
async function checkedSums(socket: BinlogSocket): Promise<number[]> {
  const sums: number[] = [];
  for (let total = 0;;) {
    const bytes = socket.next();
    if (!bytes) await socket.receive();
    if (!(bytes instanceof Piece)) continue;
    sums.push(sumOf(bytes));
    total = sumOf(bytes, total);
    if (!bytes.isLast) continue;
    if (total !== soundSum) throw wrongSum();
    return sums;
  }
}

function sumOf({ view, at, end }: Piece, before = 0): number {
  return at === end ? before : crc32(rangeOf(view, at, end), before);
}

function wrongSum(): DamagedBinlog {
  return new DamagedBinlog("a compressed transaction has the wrong checksum");
}
