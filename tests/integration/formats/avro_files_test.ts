/** Avro files in a folder, with the drivers of `file`. */
import { assertEquals, assertMatch } from "@std/assert";
import { unreadableType } from "../../../lib/base/unreadable_type.ts";
import {
  fileSink,
  fileSource,
} from "../../../lib/connectors/file/definition.ts";
import { driver as fileWriter } from "../../../lib/connectors/file/sink.ts";
import { driver as fileReader } from "../../../lib/connectors/file/source.ts";
import {
  openSink,
  optionsOf,
  Reading,
} from "../../fixtures/drivers/direct_stage.ts";
import {
  openReader,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { assertRoundTrip, avro } from "./avro_round_trip.ts";

/** A file of the type `int`, with one row in each block. */
function fileOf(marker: string, ...values: number[]): Uint8Array {
  const sync = marker.repeat(16);
  const blocks = values.map((n) =>
    `\x02\x02${String.fromCharCode(2 * n)}${sync}`
  );
  return new TextEncoder().encode(
    `Obj\x01\x02\x16avro.schema\x0a"int"\0${sync}${blocks.join("")}`,
  );
}

Deno.test("file writes Avro files, and resumes inside them", () =>
  inFolder(async (folder) => {
    await using sink = await openSink(
      fileWriter,
      optionsOf(fileSink, { folder, ...avro }),
    );
    await using reader = await openReader(
      fileReader,
      optionsOf(fileSource, { path: `${folder}/*.avro` }),
    );
    await assertRoundTrip(sink, reader);
  }));

Deno.test("file follows an Avro file that is being written, and reads it again if it is overwritten", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.avro`, file = fileOf("a", 1, 2, 3);
    Deno.writeFileSync(path, file.subarray(0, 2));
    await using reader = await openReader(
      fileReader,
      optionsOf(fileSource, { path, follow: true }),
    );
    await using reading = new Reading(reader);
    await reading.next();
    Deno.writeFileSync(path, file.subarray(2, -5), { append: true });
    assertEquals(payloadsOf(await reading.take(2)), ["1", "2"]);
    Deno.writeFileSync(path, file.subarray(-5), { append: true });
    assertEquals(payloadsOf(await reading.take(1)), ["3"]);
    Deno.writeFileSync(`${folder}/new`, fileOf("b", 4, 5, 6, 7));
    Deno.copyFileSync(`${folder}/new`, path);
    assertEquals(payloadsOf(await reading.take(4)), ["4", "5", "6", "7"]);
    assertEquals(reading.gaps, []);
  }));

Deno.test("file reports the end of a cut Avro file once", () =>
  inFolder(async (folder) => {
    Deno.writeFileSync(`${folder}/a`, fileOf("a", 1, 2).subarray(0, -1));
    const options = optionsOf(fileSource, {
      path: `${folder}/*`,
      last_line_after: "0s",
    });
    await using reader = await openReader(fileReader, options);
    const [first, cut] = await readAfter(reader, undefined, 2);
    assertEquals(payloadsOf([first!]), ["1"]);
    assertEquals(cut!.recordType, unreadableType);
    assertMatch(cut!.metadata!.error!, /ends inside the Avro block at byte 59/);
    Deno.writeFileSync(`${folder}/b`, fileOf("b", 3));
    assertEquals(payloadsOf(await readAfter(reader, cut, 1)), ["3"]);
  }));
