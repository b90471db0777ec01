// Pure
/**
 * Reads the table of contents of `pg_dump --format=custom`. Unlike a script, it has each object apart,
 * with its statements and its dependencies. The layout is that of `WriteToc` in pg_backup_archiver.c.
 */
import { Code, ConveyorError } from "../../../../base/errors.ts";

export interface ArchiveEntry {
  readonly id: number;
  /** As pg_dump calls it: "TABLE", "FK CONSTRAINT". */
  readonly kind: string;
  /** Both are without quotes. The schema is empty for an object of the whole database. */
  readonly schema: string;
  readonly tag: string;
  readonly create: string;
  readonly drop: string;
  readonly accessMethod: string;
  readonly owner: string;
  readonly needs: readonly number[];
}

/** PostgreSQL 12 writes version 1.14, and 18 writes 1.16. */
const minorVersions = [14, 15, 16];
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The entries, each after the entries that it needs. */
export function readArchive(bytes: Uint8Array): ArchiveEntry[] {
  const [major, minor = 0, , intBytes = 0, offsetBytes = 0] = bytes.subarray(5);
  const isKnown = decoder.decode(bytes.subarray(0, 5)) === "PGDMP" &&
    major === 1 && minorVersions.includes(minor);
  if (!isKnown) throw unreadable(`it has the format ${major}.${minor}`);
  let at = 11;
  const take = (count: number): Uint8Array => {
    if (at + count > bytes.length) throw unreadable("it ends too early");
    return bytes.subarray(at, at += count);
  };
  const int = (): number => {
    const sign = take(1)[0] ? -1 : 1;
    return sign * take(intBytes).reduceRight((sum, byte) => sum * 256 + byte);
  };
  const textOrNull = (): string | null => {
    const length = int();
    return length < 0 ? null : decoder.decode(take(length));
  };
  const text = (): string => textOrNull() ?? "";
  const skip = (...fields: readonly (() => unknown)[]): void =>
    fields.forEach((read) => read());

  // The compression, the time, the database, and the versions of server and program.
  take(minor >= 15 ? 1 : 1 + intBytes);
  skip(int, int, int, int, int, int, int, text, text, text);
  return Array.from({ length: int() }, () => {
    const id = int();
    skip(int, text, text);
    const tag = text(), kind = text();
    skip(int);
    const create = text(), drop = text();
    skip(text);
    const schema = text();
    skip(text);
    const accessMethod = text();
    if (minor >= 16) skip(int);
    const owner = text();
    skip(text);
    const needs: number[] = [];
    for (let need; (need = textOrNull()) !== null;) needs.push(Number(need));
    take(1 + offsetBytes);
    return { id, kind, schema, tag, create, drop, accessMethod, owner, needs };
  });
}

function unreadable(reason: string): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot read the output of pg_dump: ${reason}. Use pg_dump 14 to 18, or update the router`,
  );
}
