/** Goal: the drafts of `file` and `s3` replace only what they may. Method: the drivers, without a router. */
import { fileURLToPath } from "node:url";
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { nextTurn } from "../../../lib/base/pause.ts";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink_driver.ts";
import { s3Sink } from "../../../lib/connectors/s3/definition.ts";
import { driver as s3Driver } from "../../../lib/connectors/s3/sink_driver.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { MockBucket, s3Refusal } from "../s3/mock_bucket.ts";

/** Writes the records, and swaps the drafts for a run that has counted `written`. */
async function run<T>(
  sink: SinkDriver<T>,
  options: T,
  records: readonly string[],
  { written = records.length, stage = stageOf() } = {},
): Promise<void> {
  const writer = await sink.open(options, stage);
  await using open = await openSink({ open: () => writer }, options);
  await open.write(records);
  await open.finish();
  await writer.swap?.([await writer.draft!(written)]);
}

const send = (options: object, ...rest: [string[], object?]) =>
  run(driver, optionsOf(fileSink, options), ...rest);

Deno.test("replace removes only the parts that sinks have written", async () => {
  using out = new OnceFolder().write("README.md", "Mine");
  await send({ folder: out.path }, ['{"n":1}']);
  const options = { folder: out.path, format: "csv", replace: true };
  // pyarrow names its files in this way.
  for (const name of [`${"a".repeat(32)}-0.csv`, "_delta_log"]) {
    const before = out.write(name, "n\n9\n").names();
    const refused = send(options, ['{"n":2}']);
    const { message } = await rejection(refused, Code.FailedPrecondition);
    assertMatch(message, /no part that a sink has written/);
    assertEquals(out.names(), before);
    Deno.removeSync(`${out.path}/${name}`);
  }
  await send(options, ['{"n":2}']);
  assertMatch(out.names().join(), /^[\w-]+\.csv,README.md$/);
});

Deno.test("replace names the files that no record has named", async () => {
  using out = new OnceFolder().write("a.csv", "old\n").write("b.csv", "old\n");
  const notes: unknown[] = [], stage = stageOf();
  const log = { ...stage.log, info: (_: string, it: object) => notes.push(it) };
  const options = { path: `${out.path}/{{json.k}}.csv`, replace: true };
  await send(options, ['{"k":"a"}'], { stage: { ...stage, log } });
  assertEquals([out.lines("a.csv"), out.lines("b.csv")], [["k", "a"], ["old"]]);
  assertEquals(notes, [{ count: 1, first: `${out.path}/b.csv` }]);
});

Deno.test("a draft with a repeated write is not published", async () => {
  using out = new OnceFolder();
  const options = { path: `${out.path}/a.jsonl`, replace: true };
  await rejection(send(options, ["1", "1"], { written: 1 }), Code.Unavailable);
  assertEquals(out.names(), []);
});

Deno.test("drafts whose folder was removed are not published", async () => {
  using out = new OnceFolder();
  const options = optionsOf(fileSink, {
    path: `${out.path}/a.jsonl`,
    replace: true,
  });
  const writer = await driver.open(options, stageOf());
  await using sink = await openSink({ open: () => writer }, options);
  await sink.write(["1"]);
  Deno.removeSync(`${out.path}/${out.names()[0]}`, { recursive: true });
  await sink.write(["2"]);
  const { message } = await rejection(writer.draft!(2), Code.Unavailable);
  assertMatch(message, /was removed/);
});

Deno.test("a write that runs at the close leaves no draft", async () => {
  using out = new OnceFolder();
  const options = optionsOf(fileSink, {
    path: `${out.path}/a.jsonl`,
    replace: true,
  });
  const writer = await driver.open(options, stageOf());
  let closed: unknown;
  const checkLease = (): Promise<void> => {
    closed = writer.close!();
    return nextTurn();
  };
  const write: typeof writer.write = (batch, call) =>
    writer.write(batch, { ...call, checkLease });
  await using sink = await openSink({ open: () => ({ write }) }, options);
  await sink.write(["1"]);
  await closed;
  assertEquals(out.names(), []);
});

testOrSkip(
  Deno.uid() === 0 ? undefined : "Only root can act as another user",
  "a folder gets no new part if the user could not remove the old ones",
  async () => {
    using out = new OnceFolder();
    await send({ folder: out.path }, ['{"n":1}']);
    const before = out.names();
    Deno.chmodSync(out.path, 0o1777);
    const user = fileURLToPath(new URL("replacing_user.ts", import.meta.url));
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--quiet", user, out.path],
    }).output();
    assertMatch(new TextDecoder().decode(stdout), /belongs to another user/);
    assertEquals(out.names(), before);
  },
);

Deno.test("a second run leaves the drafts of a running one alone", async () => {
  using out = new OnceFolder();
  const options = { path: `${out.path}/a.jsonl`, replace: true };
  await using _first = await openSink(driver, optionsOf(fileSink, options));
  const before = out.names();
  const { message } = await rejection(send(options, ["1"]), Code.Unavailable);
  assertMatch(message, /Another run is writing/);
  assertEquals(out.names(), before);
});

Deno.test("a sink knows if its targets have data", async () => {
  using out = new OnceFolder();
  for (const place of ["path", "folder"]) {
    for (const name of ["plain", "named/{{json.k}}"]) {
      const options = { [place]: `${out.path}/${place}/${name}` };
      const hasData = () =>
        driver.hasData!(optionsOf(fileSink, options), stageOf());
      assertEquals(await hasData(), false);
      await send(options, ['{"k":"a"}']);
      assertEquals(await hasData(), true);
    }
  }
});

Deno.test("s3 uploads no part if it could not remove the old ones", async () => {
  await using bucket = new MockBucket(({ url }) =>
    url.includes("?delete") ? s3Refusal(403, "AccessDenied") : undefined
  );
  const options = optionsOf(s3Sink, { ...bucket.options, replace: true });
  const refused = run(s3Driver, options, ["1"]);
  const { message } = await rejection(refused, Code.FailedPrecondition);
  assertMatch(message, /grant s3:DeleteObject/);
  assertEquals(bucket.texts(), []);
});
