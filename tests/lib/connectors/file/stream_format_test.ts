import { Buffer } from "node:buffer";
import { assertEquals, assertThrows } from "@std/assert";
import { fileSource } from "../../../../lib/connectors/file/definition.ts";
import { streamFormat } from "../../../../lib/connectors/file/stream_format.ts";
import { optionsOf } from "../../../fixtures/drivers/direct_stage.ts";

function formatOf(
  text: string,
  { name = "-", mediaType = "", ...given }: Record<string, string> = {},
): string {
  const options = optionsOf(fileSource, {
    path: "-",
    format: "auto",
    ...given,
  });
  return streamFormat(Buffer.from(text), { names: [name], mediaType }, options);
}

Deno.test("streamFormat() goes by the options, the name and the media type", () => {
  assertEquals(formatOf("{}", { format: "text", name: "a.csv" }), "text");
  assertEquals(formatOf("{}", { name: "/a.csv.gz" }), "csv");
  assertEquals(formatOf("a,b\n1,2", { name: "/app.log" }), "text");
  assertEquals(formatOf("id\n1\n"), "unknown");
  assertEquals(formatOf("id\n1\n", { mediaType: "text/csv" }), "csv");
  assertEquals(formatOf("id\n1\n", { types: "infer" }), "csv");
  assertEquals(formatOf("it began\n", { types: "infer" }), "unknown");
});

Deno.test("streamFormat() refuses a web page by its content, and not by its media type alone", () => {
  const mediaType = "text/html";
  for (const page of ["\n<!DOCTYPE html>\n", '<html lang="en">', "<p>No</p>"]) {
    const given = { mediaType, name: "a.csv" };
    assertThrows(() => formatOf(page, given), Error, "web page");
    assertEquals(formatOf(page, { ...given, format: "text" }), "text");
  }
  assertEquals(formatOf("<DATE>,<OPEN>\n1,2\n", { mediaType }), "unknown");
});
