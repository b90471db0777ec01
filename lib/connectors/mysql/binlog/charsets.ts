/**
 * Turns text of a column's charset into UTF-8. The charsets of Unicode follow rules. For each other one
 * the server supplies a table, because its tables differ from those of the runtime.
 */
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { bigEndian } from "./bytes.ts";

/** Appends the text between `start` and `end` as UTF-8. */
export type Transcode = (
  out: ByteWriter,
  view: DataView,
  start: number,
  end: number,
) => void;

export type Charset = "binary" | "utf8" | Transcode;

/** The code point of each character, by its bytes as a big-endian number. */
export type CodeTable = ReadonlyMap<number, number>;

const questionMark = 63;

/** Undefined for a charset that needs a table. */
export function charsetByRule(name: string): Charset | undefined {
  if (name === "binary") return name;
  if (/^utf8(mb[34])?$/.test(name)) return "utf8";
  const size = name === "utf32" ? 4 : 2, isLittle = name === "utf16le";
  if (!/^(ucs2|utf16|utf16le|utf32)$/.test(name)) return undefined;
  return (out, view, start, end) => {
    for (let at = start; at + size <= end; at += size) {
      let code = size === 4 ? view.getUint32(at) : view.getUint16(at, isLittle);
      if (code >> 10 === 0x36 && name.startsWith("utf16") && at + 4 <= end) {
        const low = view.getUint16(at += 2, isLittle) & 1023;
        code = 0x10000 + ((code & 1023) << 10) + low;
      }
      writeUtf8(out, code);
    }
  };
}

/** As in the server, a byte that starts no character becomes a question mark. */
export function charsetByTable(codes: CodeTable, bytesMax: number): Transcode {
  const single = Int32Array.from({ length: 256 }, (_, n) => codes.get(n) ?? -1);
  return (out, view, start, end) => {
    for (let at = start, size; at < end; at += size) {
      let code: number | undefined = single[view.getUint8(at)]!;
      size = 1;
      if (code < 0) {
        code = undefined;
        while (code === undefined && size < Math.min(bytesMax, end - at)) {
          const bytes = bigEndian(view, at, ++size);
          code = codes.get(bytes) ?? (size === 4 ? gb18030(bytes) : undefined);
        }
        if (code === undefined) size = 1;
      }
      writeUtf8(out, code ?? questionMark);
    }
  };
}

/** Beyond its table, gb18030 counts the higher planes from the bytes 90 30 81 30. */
function gb18030(bytes: number): number {
  const [a, b, c, d] = [24, 16, 8, 0].map((shift) => bytes >>> shift & 255);
  const n = (((a! - 0x90) * 10 + b! - 48) * 126 + c! - 0x81) * 10 + d! - 48;
  return n >= 0 && n < 0x100000 ? 0x10000 + n : questionMark;
}

function writeUtf8(out: ByteWriter, code: number): void {
  if (code < 0x80) return void out.byte(code);
  const more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out.byte(0xff80 >> more & 255 | code >> 6 * more);
  for (let n = more - 1; n >= 0; n--) out.byte(0x80 | code >> 6 * n & 63);
}
