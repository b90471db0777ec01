import { globSync } from "node:fs";
import { crc32c } from "../../../lib/base/crc32c.ts";

/** The position of `xlp_sysid` in a segment of the WAL. */
const positionInWal = 24;

/**
 * Gives a copied data directory a system identifier of its own, as `initdb` would. Sources tell servers
 * apart by it. No program of PostgreSQL changes only this value.
 */
export function renewSystemIdentifier(data: string): void {
  const path = `${data}/global/pg_control`, control = Deno.readFileSync(path);
  const words = new Uint32Array(control.buffer);
  const checksumBefore = (at: number) => crc32c(control.subarray(0, 4 * at));
  // The identifier is the first field. The checksum is the last, and each version has other fields.
  const last = words.findIndex((word, at) => word === checksumBefore(at));
  crypto.getRandomValues(control.subarray(0, 4));
  words[last] = checksumBefore(last);
  Deno.writeFileSync(path, control);
  for (const segment of globSync(`${data}/pg_wal/0*`)) {
    using file = Deno.openSync(segment, { write: true });
    file.seekSync(positionInWal, Deno.SeekMode.Start);
    file.writeSync(control.subarray(0, 8));
  }
}
