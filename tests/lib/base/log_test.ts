import { assert, assertEquals, assertThrows } from "@std/assert";
import { BaseHandler, getLogger, setup } from "@std/log";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { configureLog, log, type LogOptions } from "../../../lib/base/log.ts";

/** The output of a process with these log options to standard error. */
async function written(options: LogOptions): Promise<string[]> {
  const url = new URL("../../../lib/base/log.ts", import.meta.url).href;
  const script = `
    import { configureLog, log } from "${url}";
    configureLog(${JSON.stringify(options)});
    log.debug("details");
    log.warn("Cannot reach sink", { sink: "archive", error: new Error("refused") });
    log.warn("Odd", { sink: ${JSON.stringify("a\n2026 ERROR b\x1b[31m")} });
  `;
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--quiet", script],
    cwd: new URL("../../../", import.meta.url),
  }).output();
  assertEquals(stdout.length, 0);
  return new TextDecoder().decode(stderr).trimEnd().split("\n");
}

Deno.test("log writes text with fields to standard error, from its level up", async () => {
  const [line] = await written({});
  assert(
    /^\S+Z WARN Cannot reach sink sink=archive error=Error: refused/.test(
      line!,
    ),
    line,
  );
});

Deno.test("log escapes line ends and control characters in fields", async () => {
  const lines = await written({});
  const odd = lines.at(-1)!;
  assert(odd.endsWith("WARN Odd sink=a\\n2026 ERROR b\\x1b[31m"), odd);
});

Deno.test("log writes one JSON object per line in the format json", async () => {
  const lines = await written({ format: "json", level: "DEBUG" });
  const [details, warning] = lines.map((line) => JSON.parse(line));
  assertEquals([details.level, details.message], ["DEBUG", "details"]);
  assertEquals(
    [warning.sink, warning.message],
    ["archive", "Cannot reach sink"],
  );
  assert(warning.error.includes("refused"));
});

Deno.test("configureLog() refuses an unknown level, and names it", () => {
  const error = assertThrows(
    () => configureLog({ level: "LOUD" as never }),
    ConveyorError,
  );
  assertEquals(error.details[0]?.field, "level");
});

Deno.test("the log and the loggers of a program leave each other alone", () => {
  const ours: string[] = [], theirs: string[] = [];
  class Own extends BaseHandler {
    override log(line: string): void {
      theirs.push(line);
    }
  }
  const setUp = () =>
    setup({
      handlers: { own: new Own("INFO") },
      loggers: { shop: { handlers: ["own"] } },
    });
  try {
    setUp();
    configureLog({ write: (line, level) => ours.push(`${level}|${line}`) });
    getLogger("shop").info("paid");
    setUp();
    log.warn("Stage waits");
  } finally {
    configureLog();
    setup({});
  }
  assertEquals(theirs, ["INFO paid"]);
  assertEquals(ours.map((line) => line.replace(/\d\S+Z /, "")), [
    "WARN|WARN Stage waits",
  ]);
});
