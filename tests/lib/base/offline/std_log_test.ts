/** Loggers and handlers as `jsr:@std/log` documents them, for what `lib/base/log.ts` uses. */
import { assertEquals } from "@std/assert";
import { BaseHandler, getLogger, type LogRecord, setup } from "@std/log";

class KeepingHandler extends BaseHandler {
  readonly lines: string[] = [];

  override log(line: string): void {
    this.lines.push(line);
  }
}

Deno.test("setup() connects loggers with handlers, each with a level of its own", () => {
  const all = new KeepingHandler("DEBUG");
  const errors = new KeepingHandler("ERROR");
  setup({
    handlers: { all, errors },
    loggers: {
      tasks: { level: "WARN", handlers: ["all", "errors"] },
      usual: { handlers: ["all"] },
    },
  });
  getLogger("tasks").info("below its level");
  getLogger("tasks").warn("late");
  getLogger("tasks").error("lost");
  getLogger("usual").debug("below INFO, the default");
  getLogger("usual").info("done");
  getLogger("unknown").error("has no handler");
  assertEquals(all.lines, ["WARN late", "ERROR lost", "INFO done"]);
  assertEquals(errors.lines, ["ERROR lost"]);
  setup({});
  getLogger("tasks").error("the old loggers are gone");
  assertEquals(errors.lines, ["ERROR lost"]);
});

Deno.test("a formatter gets the message with its level, time, logger and arguments", () => {
  const records: LogRecord[] = [];
  const own = new KeepingHandler("DEBUG", {
    formatter: (record) => {
      records.push(record);
      return `own ${record.msg}`;
    },
  });
  setup({ handlers: { own }, loggers: { tasks: { handlers: ["own"] } } });
  assertEquals(getLogger("tasks").info("hello", { a: 1 }, 2), "hello");
  const { level, levelName, loggerName, args, datetime } = records[0]!;
  assertEquals(
    [level, levelName, loggerName, args],
    [20, "INFO", "tasks", [{ a: 1 }, 2]],
  );
  assertEquals(datetime instanceof Date, true);
  assertEquals(own.lines, ["own hello"]);
});
