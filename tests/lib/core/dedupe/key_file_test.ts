import { assert, assertEquals } from "@std/assert";
import {
  dedupeFileRetryMs,
  KeyFile,
} from "../../../../lib/core/dedupe/key_file.ts";
import { entryBytes } from "../../../../lib/core/dedupe/key_table.ts";
import { dedupeChunkKeys } from "../../../../lib/core/limits.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { VirtualTime } from "../../../fixtures/time/virtual_time.ts";

const digest = (n: number) => ({ a: n, b: 1, c: 2, d: 3 });

function withFile(
  test: (path: string, time: VirtualTime, open: () => Opened) => void,
) {
  return () =>
    inFolder((folder) => {
      const time = new VirtualTime(), path = `${folder}/dedupe/a.keys`;
      test(path, time, () => new Opened(path, time));
      return Promise.resolve();
    });
}

class Opened extends KeyFile {
  constructor(path: string, readonly time: VirtualTime) {
    super(path, { withinMs: 3_600_000, keysMax: 1_000 }, time);
  }

  put(from: number, count = 1): void {
    for (let key = from; key < from + count; key++) {
      this.table.add(digest(key), key, this.time.nowMs());
    }
    this.save();
  }

  known(...keys: number[]): number[] {
    return keys.filter((key) =>
      this.table.ownerOf(digest(key), this.time.nowMs()) === key
    );
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

Deno.test(
  "KeyFile stays small, and has the newest keys when it is opened again",
  withFile((path, _, open) => {
    using file = open();
    for (let key = 0; key < 30_000; key += 300) {
      file.put(key, 300);
      assert(
        Deno.statSync(path).size <= (2_000 + dedupeChunkKeys) * entryBytes,
      );
    }
    using again = open();
    assertEquals(again.known(0, 28_999, 29_000, 29_999), [29_000, 29_999]);
  }),
);

Deno.test(
  "KeyFile loses only the entries that are damaged or cut off",
  withFile((path, _, open) => {
    using file = open();
    file.put(1, 3);
    const bytes = Deno.readFileSync(path).fill(0xff, 0, entryBytes);
    Deno.writeFileSync(path, bytes.subarray(0, -5));
    using second = open();
    second.put(4);
    using third = open();
    assertEquals(third.known(1, 2, 3, 4), [2, 4]);
  }),
);

Deno.test(
  "KeyFile goes on in memory if its file fails, and later writes all keys",
  withFile((path, time, open) => {
    Deno.mkdirSync(`${path}.new`, { recursive: true });
    using file = open();
    file.put(1);
    assertEquals(file.known(1), [1]);
    Deno.removeSync(`${path}.new`);
    time.pass(dedupeFileRetryMs);
    file.put(2);
    using again = open();
    assertEquals(again.known(1, 2), [1, 2]);
  }),
);

Deno.test(
  "KeyFile lets no key of another router last longer for a late call, or for a clock that is ahead",
  withFile((path, time, open) => {
    using file = open();
    using other = new Opened(`${path}.other`, time);
    const hourMs = 3_600_000;
    const feed = (key: number, errorMs: number) => {
      const sentMs = time.nowMs() + errorMs;
      other.table.add(digest(key), key, sentMs);
      file.append(other.table.copies(1)[0], sentMs);
    };
    feed(1, -hourMs / 2);
    feed(2, hourMs / 2);
    assertEquals(file.known(1, 2), [1, 2]);
    time.pass(hourMs / 2);
    assertEquals(file.known(1, 2), [2]);
    time.pass(hourMs / 2);
    assertEquals(file.known(1, 2), []);
  }),
);
