/** An idle `file` source skips its reads while nothing changes, so its short look must miss no change. */
import { assert, assertEquals } from "@std/assert";
import { filePollMs, fileScanMsMax } from "../../../lib/builtin/file/limits.ts";
import { folderVersion } from "../../../lib/builtin/file/listing.ts";
import type { Reader } from "../../../lib/connector/contract.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { until } from "../../fixtures/time/until.ts";
import { systemScheduler } from "../../../lib/base/scheduler.ts";
import { connectorNamed } from "../../../lib/builtin/connectors.ts";
import {
  optionsOf,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { ManualTime } from "../../fixtures/time/manual_time.ts";

/** Each change gets the path of a log with the line "old", and returns the lines that must arrive. */
const changes: Record<string, (path: string) => string[]> = {
  appended: (path) => (append(path, "new\n"), ["new"]),
  overwritten: (path) => (Deno.writeTextFileSync(path, "new\n"), ["new"]),
  added: (path) => (append(`${path}.log`, "new\n"), ["new"]),
  rotated(path) {
    Deno.renameSync(path, `${path}.1`);
    append(path, "new\n");
    return ["new"];
  },
  linked(path) {
    Deno.renameSync(`${path}.d/target`, `${path}.d/target.1`);
    append(`${path}.d/target`, "new\n");
    return ["new"];
  },
};

Deno.test("an idle file source sees each kind of change at its next look", () =>
  inFolder(async (folder) => {
    const pathOf = (name: string) => `${folder}/${name}/app.log`;
    const names = Object.keys(changes);
    for (const name of names) {
      const path = pathOf(name);
      Deno.mkdirSync(`${path}.d`, { recursive: true });
      if (name === "linked") Deno.symlinkSync(`${path}.d/target`, path);
      append(path, "old\n");
    }
    await until(() =>
      names.every((name) => folderVersion(`${folder}/${name}`))
    );
    for (const [name, change] of Object.entries(changes)) {
      using follower = new Follower(`${folder}/${name}/*.log`);
      const { files } = follower;
      assertEquals(await follower.read(), ["old"]);
      assertEquals(files.looksUnchanged(1), name !== "linked", name);
      assert(!files.looksUnchanged(fileScanMsMax), name);
      const lines = change(pathOf(name));
      assert(!files.looksUnchanged(2), name);
      assertEquals(await follower.read(3), lines, name);
      assertEquals(follower.gaps, [], name);
    }
  }));

Deno.test("idle file sources share one timer, and its next round finds their new lines", () =>
  inFolder(async (folder) => {
    await using stack = new AsyncDisposableStack();
    const spec = connectorNamed("file")!.source!;
    const { driver } = await spec.load();
    const paths = Array.from({ length: 20 }, (_, at) => `${folder}/${at}.log`);
    const readings = await Promise.all(paths.map(async (path) => {
      const options = optionsOf(spec, { path, follow: true });
      const reader = await driver.open(options, stageOf()) as Reader;
      const reading = stack.use(new Reading(reader));
      await reading.idle();
      return reading;
    }));
    const time = new ManualTime();
    const { after } = systemScheduler;
    Object.assign(systemScheduler, { after: time.after });
    stack.defer(() => void Object.assign(systemScheduler, { after }));
    const lines: string[] = [];
    for (const reading of readings) {
      reading.next().then(({ payload }) =>
        lines.push(new TextDecoder().decode(payload))
      );
    }
    await time.advance(0);
    assertEquals(time.waiting, 1);
    for (const path of paths) append(path, "new\n");
    await time.advance(filePollMs);
    await until(() => lines.length === paths.length);
    assertEquals(new Set(lines), new Set(["new"]));
  }));
