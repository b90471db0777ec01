/**
 * Decodes the events of a binlog, for MySQL 8 and 9 and for MariaDB. It checks each checksum before it
 * uses an event, and throws at anything that it does not know. A compressed transaction is unpacked in
 * pieces.
 */
import { isUtf8 } from "node:buffer";
import { crc32 } from "node:zlib";
import { sameRange } from "../../../base/same_bytes.ts";
import { viewOf } from "../../../core/records/byte_writer.ts";
import { Bytes, DamagedBinlog, rangeOf, UnknownInBinlog } from "./bytes.ts";
import {
  type BinlogEvent,
  headBytes,
  type LogPlace,
  placeOf,
} from "./events.ts";
import { readGtid, readMariaDbGtid, readTaggedGtid } from "./gtid_events.ts";
import { Payload } from "./payload.ts";
import { readPresent, type RowOperation, Rows } from "./rows.ts";
import { readTableMap, type TableMap } from "./table_map.ts";
import { inflated } from "./values.ts";
import { Words } from "./words.ts";

/** Descriptions of tables that the decoder keeps. With more, it forgets all. */
const mysqlTableMapsMax = 10_000;

const noKeyChecksFlag = 2;
const checksumBytes = 4;
export const event = {
  query: 2,
  rotate: 4,
  format: 15,
  xid: 16,
  loadQuery: 18,
  tableMap: 19,
  incident: 26,
  heartbeat: 27,
  gtid: 33,
  anonymousGtid: 34,
  xaPrepare: 38,
  editedRows: 39,
  payload: 40,
  taggedGtid: 42,
  mariaDbGtid: 162,
  compressedQuery: 165,
};
/** Version 1, version 2, and both versions compressed by MariaDB. */
const rowEvents = new Map<number, RowOperation>([
  ...[23, 30, 166, 169].flatMap((first) =>
    (["insert", "update", "delete"] as const)
      .map((op, n) => [first + n, op] as const)
  ),
  [event.editedRows, "update"],
]);
/** The context and the text of statements, lists of earlier GTIDs, checkpoints, and the views of a group. */
const withoutChanges = new Set(
  [3, 5, 9, 11, 13, 14, 17, 27, 28, 29, 35, 36, 37, 160, 161, 163, 164],
);
/** A replica skips an unknown event with this flag. Aurora writes such events. */
const ignorableFlag = 0x80;
const mariaDbFlag = { standalone: 1, preparedXa: 64 };
const commit = { kind: "commit" } as const;
const beginText = viewOf(new TextEncoder().encode("BEGIN"));

interface KnownMap {
  readonly bytes: DataView;
  readonly table: TableMap;
}

export class BinlogDecoder implements Disposable {
  /** The name of the current file, and the end of the last event in it. */
  fileName = "";
  hasChecksums = true;
  #offset = 0;
  readonly #isMariaDb: boolean;
  #isFirstOfFile = true;
  /** A single statement ends its transaction, and a group has an event that ends it. */
  #open: "statement" | "group" | undefined;
  #xid = "";
  readonly #byId = new Map<number, KnownMap>();
  /** A table gets a new id when the server opens it again. */
  readonly #byBytes = new Map<string, KnownMap>();
  /** The second result of the last event. */
  #then: BinlogEvent | undefined;
  #payload: Payload | undefined;
  #piecesEnd: [low: number, size: number] = [0, 0];
  #packed: Generator<Bytes> | undefined;

  constructor(isMariaDb: boolean) {
    this.#isMariaDb = isMariaDb;
  }

  get place(): LogPlace {
    return placeOf(this.fileName, this.#offset);
  }

  /** Returns the first result of an event. Its bytes must stay until `more` has returned undefined. */
  decode(view: DataView, start: number, end: number): BinlogEvent | undefined {
    const size = end - start;
    if (size < headBytes || view.getUint32(start + 9, true) !== size) {
      throw new DamagedBinlog("an event has the wrong length");
    }
    const type = view.getUint8(start + 4);
    if (type === event.format) this.hasChecksums = view.getUint8(end - 5) > 0;
    if (this.hasChecksums) {
      if (!endsInChecksum(view, start, end)) {
        throw new DamagedBinlog("an event has the wrong checksum");
      }
      end -= checksumBytes;
    }
    if (type !== event.heartbeat || !this.#open) {
      this.#move(view.getUint32(start + 13, true), size);
    }
    return this.#read(new Bytes(view, start, end));
  }

  /** The same for a piece of a compressed transaction. The caller has checked it. */
  decodePiece(piece: Bytes, isLast: boolean): BinlogEvent | undefined {
    if (!this.#payload) {
      const { view } = piece, start = piece.skip(headBytes);
      this.#piecesEnd = [
        view.getUint32(start + 13, true),
        view.getUint32(start + 9, true),
      ];
    }
    if (isLast) this.#move(...this.#piecesEnd);
    this.#packed = this.#unpack(piece, isLast);
    return this.more();
  }

  /** The further results of the last event. */
  more(): BinlogEvent | undefined {
    let result = this.#then;
    this.#then = undefined;
    while (!result && this.#packed) {
      const { done, value } = this.#packed.next();
      if (done) this.#packed = undefined;
      else result = this.#read(value);
    }
    return result;
  }

  [Symbol.dispose](): void {
    this.#payload?.[Symbol.dispose]();
    this.#payload = undefined;
  }

  *#unpack(piece: Bytes, isLast: boolean): Generator<Bytes> {
    yield* (this.#payload ??= new Payload(piece)).events(piece, isLast);
    if (isLast) this[Symbol.dispose]();
  }

  /** The header has 32 bits of the offset, or 0. */
  #move(low: number, size: number): void {
    const counted = this.#offset + (this.#open ? size : 0);
    const wraps = Math.max(0, Math.round((counted - low) / 2 ** 32));
    this.#offset = low === 0 ? counted : low + wraps * 2 ** 32;
  }

  #read(input: Bytes): BinlogEvent | undefined {
    const { view } = input, start = input.skip(headBytes);
    const type = view.getUint8(start + 4), op = rowEvents.get(type);
    if (op) return this.#rows(type, op, input);
    switch (type) {
      case event.tableMap:
        return void this.#tableMap(input);
      case event.gtid:
      case event.taggedGtid:
      case event.mariaDbGtid:
        return this.#begin(type, start, input);
      case event.query:
      case event.loadQuery:
      case event.compressedQuery:
        return this.#query(type, input);
      case event.xid:
        return this.#end();
      case event.xaPrepare:
        this.#then = this.#end();
        // The first byte is set for XA COMMIT ... ONE PHASE.
        return {
          kind: input.uint(1) ? "xaCommit" : "xaPrepare",
          xid: this.#xid,
        };
      case event.payload:
        if (this.#packed) throw new DamagedBinlog("a payload has a payload");
        this.#packed = this.#unpack(input, true);
        return this.more();
      case event.incident:
        if (this.#open === "statement") this.#then = this.#end();
        return { kind: "incident" };
      case event.rotate:
        this.#offset = input.uint(8);
        this.fileName = input.text();
        break;
      case event.format:
        this.#isFirstOfFile = true;
        if (!this.#open) {
          const seconds = view.getUint32(start, true);
          return { kind: "file", number: this.place.file, seconds };
        }
        this.#open = undefined;
        return { kind: "abandon" };
      case event.anonymousGtid:
        throw new UnknownInBinlog("a transaction without a GTID");
      default:
        if (withoutChanges.has(type)) break;
        if (view.getUint16(start + 17, true) & ignorableFlag) break;
        throw new UnknownInBinlog(`an event of type ${type}`);
    }
    return this.#open ? undefined : { kind: "heartbeat" };
  }

  #begin(type: number, start: number, input: Bytes): BinlogEvent {
    if (this.#open) throw new DamagedBinlog("a transaction has no end");
    if (this.#byId.size > mysqlTableMapsMax) this.#forget(() => true);
    const { view, end } = input, seconds = view.getUint32(start, true);
    if (
      this.#isFirstOfFile && !this.hasChecksums &&
      endsInChecksum(view, start, end)
    ) {
      throw new DamagedBinlog("a file with checksums says that it has none");
    }
    this.#isFirstOfFile = false;
    this.#open = "statement";
    if (type === event.gtid) return readGtid(input, seconds);
    if (type === event.taggedGtid) return readTaggedGtid(input, seconds);
    const server = view.getUint32(start + 5, true);
    const stamp = this.hasChecksums ? view.getUint32(end, true) : seconds;
    const begin = readMariaDbGtid(input, seconds, server, stamp);
    const flags = input.uint(1);
    if (!(flags & mariaDbFlag.standalone)) this.#open = "group";
    if (flags & mariaDbFlag.preparedXa) this.#then = { kind: "xaStart" };
    return begin;
  }

  #end(): BinlogEvent {
    this.#needTransaction();
    this.#open = undefined;
    return commit;
  }

  #needTransaction(): void {
    if (!this.#open) throw new DamagedBinlog("a transaction has no beginning");
  }

  #query(type: number, input: Bytes): BinlogEvent | undefined {
    this.#needTransaction();
    // The thread and the duration come first. The error and the session's settings are not needed.
    input.skip(8);
    const nameBytes = input.uint(1);
    input.skip(2);
    input.skip(input.uint(2) + (type === event.loadQuery ? 13 : 0));
    const name = input.part(nameBytes + 1);
    const text = type === event.compressedQuery ? inflated(input) : input;
    if (
      text.end - text.at === 5 && sameRange(text.view, text.at, beginText, 0, 5)
    ) return void (this.#open = "group");

    const sql = textOf(text.take());
    const [, verb, xid = ""] = /^XA (\w+) (.*)/s.exec(sql) ?? [];
    if (verb === "START" || / START TRANSACTION$/.test(sql.slice(-18))) {
      this.#open = "group";
    }
    if (sql === "COMMIT") return this.#end();
    if (sql === "ROLLBACK" || this.#open === "statement") {
      this.#then = this.#end();
    }
    if (verb === "START") return { kind: "xaStart" };
    if (verb === "END") return void (this.#xid = xid);
    if (verb === "COMMIT") return { kind: "xaCommit", xid };
    if (verb === "ROLLBACK") return { kind: "xaRollback", xid };
    if (sql.startsWith("ROLLBACK")) return { kind: "rollback" };
    if (sql.startsWith("SAVEPOINT")) return this.more();
    // The catalog can have other types for the same map.
    if (!this.#open) this.#forget(({ name }) => sql.includes(name));
    return { kind: "statement", words: new Words(sql, name.text(nameBytes)) };
  }

  #tableMap(input: Bytes): void {
    const id = input.uint(6), { view, end } = input;
    const start = input.skip(2) + 2, size = end - start;
    let known = this.#byId.get(id);
    if (
      known?.bytes.byteLength === size &&
      sameRange(view, start, known.bytes, 0, size)
    ) return;
    const bytes = rangeOf(view, start, end), text = bytes.toBase64();
    known = this.#byBytes.get(text) ?? {
      bytes: viewOf(bytes.slice()),
      table: readTableMap(input, this.#isMariaDb),
    };
    this.#byBytes.set(text, known);
    this.#byId.set(id, known);
  }

  #forget(isStale: (table: TableMap) => boolean): void {
    for (
      const maps of [this.#byId, this.#byBytes] as Map<unknown, KnownMap>[]
    ) {
      for (const [key, { table }] of maps) if (isStale(table)) maps.delete(key);
    }
  }

  #rows(type: number, op: RowOperation, input: Bytes): Rows | undefined {
    this.#needTransaction();
    const table = this.#byId.get(input.uint(6))?.table;
    const checksKeys = (input.uint(2) & noKeyChecksFlag) === 0;
    if (type >= 30 && type < 166 || type >= 169) input.skip(input.uint(2) - 2);
    const count = input.packed();
    // An event without columns only ends a statement.
    if (count === 0) return undefined;
    if (!table || count !== (table.columns.length || count) || count > 65_535) {
      throw new DamagedBinlog("rows do not match their table");
    }
    const first = readPresent(input, count);
    const second = op === "update" ? readPresent(input, count) : undefined;
    const mayEdit = type === event.editedRows;
    const layout = { op, first, second, mayEdit, checksKeys };
    return new Rows(table, layout, type > 165 ? inflated(input) : input);
  }
}

/** A statement is in the charset of its client. */
function textOf(bytes: Uint8Array): string {
  return (isUtf8(bytes) ? utf8 : latin1).decode(bytes);
}

const utf8 = new TextDecoder(), latin1 = new TextDecoder("latin1");

function endsInChecksum(view: DataView, start: number, end: number): boolean {
  const at = end - checksumBytes;
  return crc32(rangeOf(view, start, at)) === view.getUint32(at, true);
}
