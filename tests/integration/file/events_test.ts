/** Logs of containers, and events of several lines. Several cases come from the bug reports of other collectors. */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { inputFlags } from "../../../lib/cli/declarations/shared_flags.ts";
import { readRecords } from "../../../lib/cli/commands/records/record_input.ts";
import { sourceReading } from "../../../lib/cli/commands/records/source_reading.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { readFlags } from "../../../lib/cli/arguments/flags.ts";
import { podOf } from "../../../lib/connectors/file/container_line.ts";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import {
  eventBytesMax,
  eventLinesMax,
  fileQuietMs,
  lastRowQuietMs,
} from "../../../lib/connectors/file/limits.ts";
import { driver } from "../../../lib/connectors/file/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { cri, messages, time } from "../../fixtures/formats/container_logs.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testSeeds } from "../../fixtures/test_seed.ts";

const container = { format: "container" };
const multiline = { next_line: "^\\s" };

Deno.test("container reads CRI and Docker, with the time and the pod", () =>
  inFolder(async (folder) => {
    Deno.mkdirSync(`${folder}/shop_web-1_0f-3a/app`, { recursive: true });
    const docker = (log: string, more = {}) =>
      `${JSON.stringify({ log, stream: "stderr", time, ...more })}\n`;
    append(
      `${folder}/shop_web-1_0f-3a/app/0.log`,
      '2026-01-02T04:04:05.5+01:00 stdout F  say "hi"\n' +
        docker("a", { attrs: { tag: "x" } }) + docker("b\r\n"),
    );
    using source = new Follower(`${folder}/*/*/*.log`, "", container);
    const pod = { namespace: "shop", pod: "web-1", container: "app" };
    assertEquals((await source.read()).map((text) => JSON.parse(text)), [
      {
        time: "2026-01-02T04:04:05.5+01:00",
        stream: "stdout",
        message: ' say "hi"',
        ...pod,
      },
      { time, stream: "stderr", message: "ab", attrs: { tag: "x" }, ...pod },
    ]);
    assertEquals(
      source.records.map((each) => [each.eventTime, each.metadata!["line"]]),
      [
        [{ seconds: 1767323045n, nanos: 500_000_000 }, "1"],
        [{ seconds: 1767323045n, nanos: 123_456_789 }, "2"],
      ],
    );
    assertEquals(podOf(`c/web-1_shop_app-${"0".repeat(64)}.log`), pod);
    assertEquals(podOf("logs/app/0.log"), undefined);
  }));

Deno.test("container joins each stream apart, and keeps odd lines", () =>
  inFolder(async (folder) => {
    const euro = Buffer.from("€").toString("latin1");
    const text = cri("oP1", "eF2", "oP3", "oF4", "oF", "eF10%\r20%\r30%\r") +
      cri(`oP${euro[0]}`, `oF${euro.slice(1)}`, "oF\xff") +
      `${time} stdout F\n${time} stdout F:x tag\n\nplain\n{"log":1}\n{\n` +
      "2026-02-31T00:00:00Z stdout F x\n";
    Deno.writeFileSync(`${folder}/a`, Buffer.from(text, "latin1"));
    using source = new Follower(`${folder}/a`, "", container);
    const read = await source.read();
    assertEquals(messages(read), [
      ...["2", "134", "", "10%\r20%\r30%", "€", "\ufffd", "", "tag"],
      ...Array(4).fill("unreadable"),
    ]);
    assertMatch(read.at(-1)!, /is no line of CRI/);
    assertEquals(
      read.slice(4, 6).map((it) => JSON.parse(it).message_base64),
      [undefined, "/w=="],
    );
    assertEquals(textOf(source.records[8]!.payload), "plain");
  }));

Deno.test("container reads a log that begins with binary output", () =>
  inFolder(async (folder) => {
    const noise = "\x01\x02\xff".repeat(50);
    const bytes = Buffer.from(cri(`oF${noise}`, "oFnext"), "latin1");
    for (
      const [name, content] of [["a", bytes], ["b", gzipSync(bytes)]] as const
    ) {
      Deno.writeFileSync(`${folder}/${name}`, content);
      const given = { ...container, follow: false };
      using source = new Follower(`${folder}/${name}`, "", given);
      assertEquals(messages(await source.read()), [
        noise.replaceAll("\xff", "\ufffd"),
        "next",
      ]);
    }
  }));

Deno.test("the lines after an unreadable first line do not join the event before it", () =>
  inFolder(async (folder) => {
    const text = "a\n \xff\n 1\nb\xff\n 2\nc\n";
    Deno.writeFileSync(`${folder}/a`, Buffer.from(text, "latin1"));
    using source = new Follower(`${folder}/a`, "", { multiline });
    const rows = await source.read();
    assertEquals(
      rows.map((row) => /line \d is not valid/.exec(row)?.[0] ?? row),
      ["line 2 is not valid", "a\n 1", "line 4 is not valid", " 2"],
    );
  }));

Deno.test("events continue from each cursor, with the same records and keys", () =>
  inFolder(async (folder) => {
    let seed = 1;
    const pick = <T>(...some: T[]): T =>
      some[((seed = seed * 48_271 % 0x7fff_ffff) >> 8) % some.length]!;
    const lines = Array.from({ length: 60 }, (_, n) => {
      const text = `${pick("", " ", " ")}${n}${pick("", "", "\rx")}`;
      // The file is longer than a chunk, so a resume jumps.
      const tail = "-".repeat(pick(0, 0, 6_000));
      const line = cri(pick("oF", "oF", "oP", "eF", "eP") + text + tail);
      return n % 17 === 16 ? "broken\n" : line;
    }).join("");
    const plain = lines.replace(/^\S+ \S+ . /gm, "");
    const cases = [
      [lines, container],
      [lines, { ...container, multiline }],
      [gzipSync(lines), { ...container, multiline }],
      [plain, { multiline }],
    ] as const;
    for (const [at, [content, given]] of cases.entries()) {
      const path = `${folder}/${at}`, options = { ...given, follow: false };
      Deno.writeFileSync(path, Buffer.from(content));
      Deno.utimeSync(path, 1, 1);
      using first = new Follower(path, "", options);
      const all = await first.read();
      if (content === plain) {
        assertEquals(`${all.join("\n")}\n`, plain.replaceAll("\r", "\n"));
      }
      for (const [n, { cursor }] of first.records.entries()) {
        using next = new Follower(path, cursor, options);
        assertEquals(await next.read(), all.slice(n + 1), `${at} ${n}`);
        assertEquals(next.keys, first.keys.slice(n + 1));
        assertEquals(next.cursor, first.cursor);
      }
    }
  }));

Deno.test("an event ends after its timeout, and not by backpressure or a restart", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.log`;
    const given = { multiline: { first_line: "^\\d", timeout: "5s" } };
    append(path, "lost head\n1 a\nb\n");
    using source = new Follower(path, "", given);
    assertEquals(await source.read(0), ["lost head"]);
    // The first read was held up for 20 s.
    assertEquals(await source.read(20_000), []);
    append(path, "c\n");
    using restarted = new Follower(path, source.cursor, given);
    for (const each of [source, restarted]) {
      for (const nowMs of [26_000, 26_100, 31_000]) {
        assertEquals(await each.read(nowMs), []);
      }
      assertEquals(await each.read(31_100), ["1 a\nb\nc"]);
    }
    assertEquals(restarted.keys, source.keys.slice(1));
    using third = new Follower(path, source.cursor, given);
    append(path, "2 d\n3\n");
    assertEquals(await third.read(), ["2 d"]);
  }));

Deno.test("a busy stream does not hold up the other, and a partial line waits longer", () =>
  inFolder(async (folder) => {
    const path = `${folder}/0.log`;
    append(path, cri("eFpanic", "eF at main"));
    using source = new Follower(path, "", { ...container, multiline });
    const step = async (nowMs: number, ...lines: string[]) => {
      if (lines.length > 0) append(path, cri(...lines));
      return messages(await source.read(nowMs));
    };
    assertEquals(await step(0, "oF1"), []);
    assertEquals(await step(1, "oF2"), ["1"]);
    assertEquals(await step(2_001, "oP3"), ["panic\n at main"]);
    assertEquals([await step(3_000), await step(10_000)], [[], []]);
    assertEquals(await step(3_000 + lastRowQuietMs), ["2", "3"]);
    assertEquals(await step(70_000, "oPlast words"), []);
    Deno.removeSync(path);
    await step(70_001);
    assertEquals(await step(70_001 + fileQuietMs), ["last words"]);
    assertEquals([source.stage.logged.length, source.gaps], [1, []]);
    assertMatch(source.stage.logged[0]!, /^Partial line sent[^]*line: 5/);
  }));

Deno.test("an event above its limits goes on in the next record", () =>
  inFolder(async (folder) => {
    append(`${folder}/a`, `a\n${" \n".repeat(eventLinesMax)}b\n`);
    using lines = new Follower(`${folder}/a`, "", { multiline });
    const counts = (await lines.read()).map((text) => text.split("\n").length);
    assertEquals(counts, [eventLinesMax, 1]);
    const part = "x".repeat(eventBytesMax / 4);
    append(`${folder}/b`, cri(...Array(5).fill(`oP${part}`), "oF", "oFend"));
    const given = { ...container, multiline: { first_line: "^(x+x+)+y|^e" } };
    using parts = new Follower(`${folder}/b`, "", given);
    const sizes = messages(await parts.read()).map(({ length }) => length);
    assertEquals(sizes, [eventBytesMax, part.length]);
  }));

Deno.test("a read until now takes the last event, and apply refuses a pattern with a look-ahead", () =>
  inFolder(async (folder) => {
    append(`${folder}/a.log`, "a\n b\n");
    const optionsWith = (first_line: string) =>
      optionsOf(fileSource, {
        path: `${folder}/a.log`,
        follow: true,
        multiline: { first_line, timeout: "300ms" },
      });
    const reader = await driver.open(optionsWith("^a"), stageOf()) as Reader;
    const { signal } = new AbortController();
    const events = await Array.fromAsync(
      reader.read({ partition: 0, cursor: undefined, until: "now", signal }),
    );
    const records = events.flatMap(recordsOf).filter(({ skip }) => !skip);
    assertEquals(records.map(({ payload }) => textOf(payload)), ["a\n b"]);
    await assertRejects(
      () => driver.check!(optionsWith("^(?!a)"), stageOf()),
      Error,
      '"multiline.first_line" must be an RE2 expression, found "^(?!a)"',
    );
  }));

Deno.test("container reads on after any damage", () =>
  inFolder(async (folder) => {
    const docker = JSON.stringify({ log: "d\n", stream: "stdout", time });
    const whole = `${cri("oPa", "eFb", "eF c", "oFd")}${docker}\n`.repeat(3);
    for (const seed of testSeeds(100)) {
      const random = seededRandom(seed), bytes = Buffer.from(whole);
      for (let n = 0; n < 4; n++) {
        bytes[2 + Math.floor(random() * (bytes.length - 2))] = random() * 256;
      }
      const path = `${folder}/${seed}`;
      Deno.writeFileSync(path, bytes);
      append(path, `\n${cri("oF", "oFend", "oFnext")}`);
      using source = new Follower(path, "", { ...container, multiline });
      assertEquals(messages(await source.read()).at(-1), "end", `SEED ${seed}`);
    }
  }));

Deno.test("run and test read a log as its source does, and a sample as it is", () =>
  inFolder(async (folder) => {
    const read = async (path: string, given: object, ...args: string[]) => {
      const options = JSON.stringify({ path: "*.log", ...given });
      const source = sourceReading({ name: "file", options });
      const { flags } = readFlags(inputFlags, args);
      const chunks = await Array.fromAsync(
        readRecords(path, flags, source, () => {}),
      );
      return chunks.flat().map(({ record }) => record);
    };
    const shown = (record: Follower["records"][number]) =>
      [textOf(record.payload), record.metadata, record.eventTime] as const;
    Deno.mkdirSync(`${folder}/shop_web_0f/app`, { recursive: true });
    const path = `${folder}/shop_web_0f/app/0.log`;
    append(path, `${cri("oPa", "eFb", "oFc")}broken\n${cri("eF d", "oFe")}`);
    Deno.utimeSync(path, 1, 1);
    for (
      const given of [
        container,
        { ...container, multiline },
        { multiline: { first_line: "stdout" } },
      ]
    ) {
      using source = new Follower(path, "", { ...given, follow: false });
      await source.read();
      const records = await read(path, given) as Follower["records"];
      assertEquals(records.map(shown), source.records.map(shown));
    }
    assertEquals((await read(path, container, "--format", "text")).length, 6);
    append(`${folder}/sample.jsonl`, '{"message":"a"}\n');
    const [sample] = await read(`${folder}/sample.jsonl`, container);
    assertEquals(textOf(sample!.payload), '{"message":"a"}');
    Deno.writeFileSync(path, Buffer.from(cri("oFa", "oF \xff"), "latin1"));
    const [event] = await read(path, { ...container, multiline });
    assertEquals(
      JSON.parse(textOf(event!.payload)).message_base64,
      btoa("a\n \xff"),
    );
  }));
