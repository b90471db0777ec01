import { crc32 } from "node:zlib";
import { assertEquals, assertThrows } from "@std/assert";
import { UnknownInBinlog } from "../../../../../lib/connectors/mysql/binlog/bytes.ts";
import {
  BinlogDecoder,
  event,
} from "../../../../../lib/connectors/mysql/binlog/decoder.ts";

/** Decodes an event of 100 bytes that ends at `offset`, and has only zeros behind its header. */
function decode(
  decoder: BinlogDecoder,
  type: number,
  offset: number,
  flags = 0,
) {
  const view = new DataView(new ArrayBuffer(100));
  view.setUint8(4, type);
  view.setUint32(9, 100, true);
  view.setUint32(13, offset, true);
  view.setUint16(17, flags, true);
  view.setUint32(96, crc32(new Uint8Array(view.buffer, 0, 96)), true);
  return decoder.decode(view, 0, 100);
}

Deno.test("BinlogDecoder counts offsets beyond 4 GiB", () => {
  using decoder = new BinlogDecoder(false);
  decode(decoder, event.gtid, 2 ** 32 - 30);
  assertEquals(decode(decoder, event.xid, 2 ** 32 + 70), { kind: "commit" });
  assertEquals(decoder.place.offset, 2 ** 32 + 70);
});

Deno.test("BinlogDecoder names an unknown event", () => {
  using decoder = new BinlogDecoder(false);
  assertThrows(() => decode(decoder, 99, 104), UnknownInBinlog, "type 99");
});

Deno.test("BinlogDecoder skips an unknown event only if it may be ignored", () => {
  using decoder = new BinlogDecoder(false);
  assertEquals(decode(decoder, 100, 104, 0x80), { kind: "heartbeat" });
  decode(decoder, event.gtid, 204);
  assertEquals(decode(decoder, 101, 304, 0x80), undefined);
  assertEquals(decode(decoder, event.xid, 404), { kind: "commit" });
  assertThrows(() => decode(decoder, 100, 504, 0x7f), UnknownInBinlog);
});
