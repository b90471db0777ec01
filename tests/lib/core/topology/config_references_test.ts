import { assertEquals } from "@std/assert";
import {
  configPieces,
  joinedConfig,
} from "../../../../lib/core/topology/config_references.ts";

Deno.test("only the second $ before a reference is an escape", () => {
  const config = { a: "${env:A} $${file:/b}", b: "$$ $${x} $" };
  const pieces = configPieces({ config, resolvesConfig: true });
  assertEquals(pieces, { a: ["${env:A} $", "{file:/b}"], b: [config.b] });
  assertEquals(joinedConfig(pieces), { a: "${env:A} ${file:/b}", b: config.b });
  assertEquals(configPieces({ config }), undefined);
});
