/** Runs the driver of changes without a router. */
import { assertMatch } from "@std/assert";
import { asRecords } from "../../../lib/core/records/blocks/block_records.ts";
import { driver } from "../../../lib/connectors/mysql/changes/source.ts";
import { mysqlSource } from "../../../lib/connectors/mysql/source_definition.ts";
import type {
  Reader,
  ReadGap,
  ReadRecords,
} from "../../../lib/connectors/shared/contract/contract.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { Memory } from "../mirror/memory.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";

/** Runs a test on a new server of each kind. */
export function testOnBoth(
  name: string,
  test: (server: MySqlServer, t: Deno.TestContext) => Promise<void>,
): void {
  for (const flavor of flavors) {
    testOrSkip(mysqlMissing(flavor), `${flavor}: ${name}`, async (t) => {
      await using server = await MySqlServer.start(flavor);
      await test(server, t);
    });
  }
}

/** Each `read` is a new read to the end of the binlog, from the cursor of the last. */
export class Source {
  cursor: string | undefined;
  gaps: ReadGap[] = [];
  /** Of the last read, also if it has failed. */
  payloads: string[] = [];
  lastEvent: ReadRecords | undefined;
  readonly stage = { ...stageOf(), memory: new Memory() };

  constructor(public server: MySqlServer, public options: object = {}) {}

  static async started(server: MySqlServer, options?: object): Promise<Source> {
    const source = new Source(server, options);
    await source.read();
    return source;
  }

  async read(): Promise<string[]> {
    const options = optionsOf(mysqlSource, {
      url: this.server.url,
      tables: ["shop.*"],
      ...this.options,
    });
    const reader = await driver.open(options, this.stage) as Reader;
    const { signal } = new AbortController(),
      payloads: string[] = this.payloads = [];
    this.gaps = [];
    for await (
      const event of reader.read({
        partition: 0,
        cursor: this.cursor,
        until: "now",
        signal,
      })
    ) {
      if (event.kind === "gap") this.gaps.push(event);
      if (event.kind === "progress") this.cursor = event.cursor;
      if (event.kind !== "records") continue;
      const batch = asRecords(event.batch);
      this.lastEvent = { ...event, batch };
      const { count, borders, payload } = batch;
      for (let i = 0; i < count; i++) {
        payloads.push(
          textOf(
            payload.bytes.subarray(borders[4 * i + 2], borders[4 * i + 6]),
          ),
        );
      }
      this.cursor = event.cursorAfter(count - 1);
    }
    return payloads;
  }

  /** Runs statements, and returns each row as its operation and its new values. */
  async after(...statements: string[]): Promise<string[]> {
    if (statements.length > 0) await this.server.query(...statements);
    return (await this.read()).flatMap((text) => {
      const { op, before, after } = JSON.parse(text);
      if (!before && !after) return [];
      return `${op} ${Object.values(after ?? before)}`;
    });
  }

  assertGap(what: RegExp): void {
    assertMatch(this.gaps.map((gap) => gap.what).join("\n"), what);
  }
}
