/** A corrected file is read again with new keys, and a file with the same bytes is not. */
import { Buffer } from "node:buffer";
import { crc32, gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { ContentSum } from "../../../../lib/connectors/file/content_sum.ts";
import { Sample } from "../../../../lib/cli/commands/peek/sample.ts";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import { bytesOf } from "../../../fixtures/drivers/direct_stage.ts";
import { Follower } from "../../../fixtures/drivers/file_follower.ts";
import { parquetOf } from "../../../fixtures/formats/parquet_bytes.ts";
import { zipOf } from "../../../fixtures/formats/zips.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";
import { until } from "../../../fixtures/time/until.ts";
import { unlinkMissing } from "../../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";

/** Three rows. The first and the last are long, and hardly compress. */
function rowsWith(middle: string): string[] {
  let seed = 1;
  const noise = () =>
    Uint8Array.from(
      { length: 80_000 },
      () => (seed = seed * 48_271 % 0x7fffffff) >> 8,
    ).toBase64();
  return [`a${noise()}`, `m${middle}`, `z${noise()}`];
}

const jsonOf = (v: string) => `{"v":"${v}"}`;

const forms: Record<
  string,
  (rows: string[]) => Uint8Array | Promise<Uint8Array>
> = {
  "a.csv": (rows) => bytesOf(`v\n${rows.join("\n")}\n`),
  "a.json": (rows) => bytesOf(`[${rows.map(jsonOf)}]\n`),
  "a.jsonl.gz": (rows) =>
    Buffer.concat(rows.map((row) => gzipSync(`${jsonOf(row)}\n`))),
  "a.zip": (rows) =>
    zipOf(Object.fromEntries(rows.map((row, n) => [`${n}.txt`, `${row}\n`]))),
  "a.avro": (rows) => {
    const text = (value: string) =>
      new ByteWriter().varint(2 * value.length).text(value).written;
    const out = new ByteWriter().text("Obj\x01\x02").raw(text("avro.schema"))
      .raw(text('"string"')).byte(0).text("s".repeat(16));
    for (const bytes of rows.map(text)) {
      out.byte(2).varint(2 * bytes.length).raw(bytes).text("s".repeat(16));
    }
    return out.written;
  },
  // A page begins with its checksum. The first column moves that of `v` to the middle of the file.
  "a.parquet": (rows) => parquetOf(rows.map((v) => ({ first: rows[0], v }))),
};

function write(path: string, bytes: Uint8Array, seconds: number): void {
  Deno.writeFileSync(path, bytes);
  Deno.utimeSync(path, seconds, seconds);
}

const ways = {
  "an overwrite": write,
  "a rename": (path: string, bytes: Uint8Array, seconds: number) => {
    write(`${path}.new`, bytes, seconds);
    Deno.renameSync(`${path}.new`, path);
  },
};

/** The cursor of one file, in the stored form that lacks the sum. */
function withoutSum(cursor: string): string {
  const [start, bookmark] = cursor.replace(/\.\w+/g, "").split(" ");
  return `${start} ${bookmark!.split(":").slice(0, 9).join(":")}:0:0`;
}

for (const [name, form] of Object.entries(forms)) {
  for (const [way, replace] of Object.entries(ways)) {
    testOrSkip(
      way === "a rename" ? unlinkMissing : undefined,
      `file tells a corrected ${name} from the same bytes after ${way}`,
      async () => {
        const [first, second] = [
          await form(rowsWith("1")),
          await form(rowsWith("2")),
        ];
        assertEquals(first.length, second.length);
        await inFolder(async (folder) => {
          const path = `${folder}/${name}`, follow = !name.endsWith(".gz");
          write(path, first, 1);
          using running = new Follower(path, "", { follow });
          assertEquals((await running.read()).length, 3);
          const keys = new Set(running.keys);
          let { cursor } = running;
          for (const [bytes, count] of [[first, 0], [second, 3]] as const) {
            replace(path, bytes, 2 + count);
            using restarted = new Follower(path, cursor, { follow: false });
            for (const files of follow ? [running, restarted] : [restarted]) {
              const rows = [...await files.read(), ...await files.read()];
              assertEquals(rows.length, count, way);
              if (count === 0) continue;
              assert(/(^|")m2("|$)/.test(rows[1]!), way);
              assert(keys.isDisjointFrom(new Set(files.keys.slice(-3))), way);
            }
            cursor = restarted.cursor;
          }
        });
      },
    );
  }

  Deno.test(`file adds the sum to an earlier cursor of a touched ${name}, and reads nothing twice`, () =>
    inFolder(async (folder) => {
      const path = `${folder}/${name}`, once = { follow: false };
      write(path, await form(rowsWith("1")), 1);
      using first = new Follower(path, "", once);
      await first.read();
      Deno.utimeSync(path, 2, 2);
      using second = new Follower(path, withoutSum(first.cursor), once);
      assertEquals((await second.read()).length, 0);
      write(path, await form(rowsWith("2")), 3);
      using third = new Follower(path, second.cursor, once);
      assertEquals((await third.read()).length, 3);
    }));

  Deno.test(`file reads a changed ${name} again after an earlier cursor`, () =>
    inFolder(async (folder) => {
      const path = `${folder}/${name}`, once = { follow: false };
      write(path, await form(rowsWith("1")), 1);
      using first = new Follower(path, "", once);
      await first.read();
      write(path, await form(rowsWith("1").reverse()), 2);
      using second = new Follower(path, withoutSum(first.cursor), once);
      assertEquals((await second.read()).length, 3);
    }));
}

Deno.test("file gives a Parquet file the same keys whenever it was written", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.parquet`;
    const keysNow = async () => {
      using files = new Follower(path, "", { follow: false });
      await files.read();
      return files.keys;
    };
    Deno.writeFileSync(path, await forms["a.parquet"]!(rowsWith("1")));
    const first = await keysNow(), later = Date.now() / 1_000 + 60;
    Deno.utimeSync(path, later, later);
    assertEquals(await keysNow(), first);
  }));

Deno.test("file warns once of a touched file whose earlier cursor can miss a correction", () =>
  inFolder(async (folder) => {
    const cases = [
      ["a.parquet", ["a", "b", "c"], 2, 0],
      ["a.parquet", rowsWith("1"), 1, 0],
      ["a.parquet", rowsWith("1"), 2, 1],
      ["a.avro", rowsWith("1"), 2, 1],
    ] as const;
    for (const [name, rows, seconds, warnings] of cases) {
      const path = `${folder}/${name}`;
      write(path, await forms[name]!([...rows]), 1);
      using first = new Follower(path);
      await first.read();
      Deno.utimeSync(path, seconds, seconds);
      let cursor = withoutSum(first.cursor);
      for (const count of [warnings, 0]) {
        using next = new Follower(path, cursor);
        assertEquals([...await next.read(), ...await next.read()], [], name);
        const { logged } = next.stage;
        assertEquals(logged.length, count, name);
        assert(logged.every((line) => line.includes("load a copy")));
        cursor = next.cursor;
      }
    }
  }));

testOrSkip(
  unlinkMissing,
  "file deletes no file whose earlier cursor can miss a correction, and loads its copy",
  () =>
    inFolder(async (folder) => {
      const path = `${folder}/a.parquet`, form = forms["a.parquet"]!;
      write(path, await form(rowsWith("1")), 1);
      using first = new Follower(`${folder}/*`);
      await first.read();
      write(path, await form(rowsWith("2")), 2);
      Deno.copyFileSync(path, `${folder}/b.parquet`);
      using second = new Follower(`${folder}/*`, withoutSum(first.cursor), {
        when_done: { delete: true, after: "1ms" },
      });
      const rows = await second.read();
      assertEquals([rows.length, JSON.parse(rows[1]!).v], [3, "m2"]);
      const names = () =>
        Array.from(Deno.readDirSync(folder), ({ name }) => name);
      await until(async () => {
        second.files.stored(second.cursor);
        await second.read(performance.now());
        return !names().includes("b.parquet");
      });
      assertEquals(names(), ["a.parquet"]);
    }),
);

Deno.test("file does not read a gzip file again for the time in its header", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.gz`, bytes = gzipSync("1\n");
    write(path, bytes, 1);
    using first = new Follower(path, "", { follow: false });
    assertEquals(await first.read(), ["1"]);
    write(path, bytes.fill(7, 4, 8), 2);
    using second = new Follower(path, first.cursor, { follow: false });
    assertEquals(await second.read(), []);
  }));

Deno.test("file finds a correction that keeps the time of the file", () =>
  inFolder(async (folder) => {
    const writeAll = async (middle: string) => {
      for (const [name, form] of Object.entries(forms)) {
        write(`${folder}/${name}`, await form(rowsWith(middle)), 1);
      }
    };
    await writeAll("1");
    using first = new Follower(`${folder}/a.*`, "", { follow: false });
    const { length } = await first.read();
    // The runtime has the time of a change in whole seconds.
    const now = () => {
      write(`${folder}/clock`, bytesOf("1"), 1);
      return Deno.statSync(`${folder}/clock`).ctime!.getTime();
    };
    const before = now();
    await until(() => now() > before);
    await writeAll("2");
    using second = new Follower(`${folder}/a.*`, first.cursor, {
      follow: false,
    });
    assertEquals((await second.read()).length, length);
  }));

Deno.test("a look at the columns of a Parquet file reads only its ends, and a sum uses one buffer", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.parquet`, { prototype } = Deno.FsFile;
    const rows = Array.from({ length: 8 }, () => rowsWith("1")).flat();
    write(path, await parquetOf(rows.map((v, n) => ({ v: n + v }))), 1);
    const { readSync } = prototype, { size } = Deno.statSync(path);
    const buffers = new Set<ArrayBufferLike>();
    let bytes = 0;
    using _restore = { [Symbol.dispose]: () => prototype.readSync = readSync };
    prototype.readSync = function (into) {
      buffers.add(into.buffer);
      bytes += into.length;
      return readSync.call(this, into);
    };
    const options = JSON.stringify({ path, follow: false });
    const source = { name: "file", role: "source", options } as const;
    const { fields } = await Sample.of(
      source,
      { timeoutMs: 60_000 },
      () => {},
      0,
    );
    assertEquals(fields, [{ field: "v", type: "text" }]);
    assert(bytes < size / 2, `${bytes} of ${size} bytes`);

    buffers.clear();
    using file = Deno.openSync(path);
    const sum = new ContentSum(file, { summed: 0, sum: 0 });
    await sum.extend(size);
    assertEquals(buffers.size, 1);
    assertEquals(sum.sum, crc32(Deno.readFileSync(path)));
  }));
